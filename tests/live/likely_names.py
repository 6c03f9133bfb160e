"""The advice for a user's name that matches nobody, judged by Kafka's clients."""
import jvm
from story import equal, find, story_on


def throttle_ms(c, user, topic):
    """Sends one message of 50 kB as the user, and returns the throttle time of the broker's response."""
    login = f'org.apache.kafka.common.security.scram.ScramLoginModule required username={user} password=secret;'
    c.sh(f'echo "sasl.jaas.config={login}" > $W/{user}.properties')
    metrics = c.sh(f'"{jvm.__file__}" run org.apache.kafka.tools.ProducerPerformance --topic {topic} --num-records 1 '
                   f'--record-size 50000 --throughput -1 --print-metrics --producer.config $W/{user}.properties '
                   f'--producer-props bootstrap.servers={c.address(1, "SASL_PLAINTEXT")} enable.idempotence=false '
                   'security.protocol=SASL_PLAINTEXT sasl.mechanism=SCRAM-SHA-256')
    find(r'\b1 records sent', metrics)
    return float(find(r'produce-throttle-time-max:.*', metrics).split()[-1])


@story_on('kafka4')
def only_a_quota_at_the_advised_path_limits_the_user(c):
    c.topic('metered')
    c.given('set-password metered secret', 'allow metered WRITE TOPIC metered')
    reason = c.refused('echo producer_byte_rate=1024.0 >> config/users/User:metered', 'EINVAL', 'User%3Ametered')
    advised = find(r': use (\S+)', reason)
    equal(advised, 'config/users/metered/.data')

    c.sh(f'echo producer_byte_rate=1.048576E7 >> {advised}')
    find(f'matches nobody.*use {advised}', c.warning('echo producer_byte_rate=1024.0 >> config/users/User%3Ametered'))
    c.shows('quotas user=metered', 'producer_byte_rate=10485760')
    c.shows('quotas user=User:metered', 'producer_byte_rate=1024')

    c.sh(f'echo -producer_byte_rate >> {advised}')
    c.catch_up()
    equal(throttle_ms(c, 'metered', 'metered'), 0)
    c.sh(f'echo producer_byte_rate=1024.0 >> {advised}')
    c.catch_up()
    assert throttle_ms(c, 'metered', 'metered') > 0, 'the quota does not limit the user'
