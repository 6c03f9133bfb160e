import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.URIParameter;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;

/** JaasCases SEED COUNT OUTPUT: makes random JAAS texts, and writes those that Java accepts for test_jaas.c. */
public final class JaasCases {
    private static final String[] GAPS = {" ", " ", " ", "\t", "\n", "\r\n", "\r", "", "/**/", "/* a=\"b\"; } */", "/*\n*/",
        "// c='d\n", "/ e\n"};
    private static final String[] IN_WORDS = {"a", "b", "Z", "a", "b", "7", ".", "-", "_", "$", "*", "\u00e4", "\u20ac", "@", ":", "+"};
    private static final String[] IN_QUOTES = {"a", "7", " ", ";", "{", "}", "=", ",", "#", "//", "/*", "*/", "'", "\\\"", "\\'",
        "\\\\", "\\n", "\\a", "\\v", "\\q", "\\u0041", "\\101", "\\344", "\\477", "\\18", "\u00e4", "${/}", "$", "password="};
    private static final String[] NOISE = {"\"", "'", ";", "=", "/", "\\", "\n", " ", "{", "}", "#", "1"};

    private final Random random;

    private JaasCases(long seed) {
        random = new Random(seed);
    }

    private String pick(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private String some(String[] pieces, int most) {
        var text = new StringBuilder();
        for (int n = random.nextInt(most + 1); n > 0; n--)
            text.append(pick(pieces));
        return text.toString();
    }

    private String value(boolean file) {
        String quote = file ? "\"" : pick("\"", "'");
        return random.nextInt(3) == 0 ? pick("a", "b", "1", "_") + some(IN_WORDS, 4) : quote + some(IN_QUOTES, 5) + quote;
    }

    private String entry(boolean file) {
        var text = new StringBuilder(pick("a.Module", "\"b.Module\"") + " " + pick(GAPS) + pick("required", "Optional", "\"sufficient\""));
        for (int n = random.nextInt(4); n > 0; n--)
            text.append(pick(" ", pick(GAPS))).append(pick("username", "password", "\"keyTab\"", "a.b-c")).append(pick(GAPS))
                    .append('=').append(pick(GAPS)).append(value(file));
        return text + pick(GAPS) + ";" + pick(GAPS);
    }

    private String section(String name) {
        return name + pick(GAPS) + "{" + pick(GAPS) + entry(true) + pick("", entry(true)) + "}" + pick(GAPS) + ";" + pick(GAPS);
    }

    private String text(boolean file) {
        var text = new StringBuilder(!file ? entry(false)
                : pick("", section("KafkaClient")) + section(pick("Client", "\"Client\"")) + pick("", section("Server")));
        if (random.nextInt(3) == 0)
            text.insert(random.nextInt(text.length()), pick(NOISE));
        return text.toString();
    }

    private static List<AppConfigurationEntry> read(String text, boolean file, Path scratch) throws Exception {
        if (!file)
            return JaasContext.loadClientContext(Map.of("sasl.jaas.config", new Password(text))).configurationEntries();
        Files.writeString(scratch, text);
        return List.of(Configuration.getInstance("JavaLoginConfig", new URIParameter(scratch.toUri())).getAppConfigurationEntry("Client"));
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    public static void main(String[] args) throws Exception {
        var cases = new JaasCases(Long.parseLong(args[0]));
        var out = new StringBuilder();
        for (int n = Integer.parseInt(args[1]); n > 0; n--) {
            boolean file = n % 2 == 0;
            String text = cases.text(file);
            var entries = new StringBuilder();
            try {
                for (AppConfigurationEntry entry : read(text, file, Path.of(args[2] + ".jaas"))) {
                    entries.append(entry.getLoginModuleName()).append('\n');
                    new TreeMap<>(entry.getOptions()).forEach((key, value) -> entries.append(key + "=" + value + "\n"));
                }
            } catch (Exception refused) {
                continue;
            }
            if (entries.indexOf("\0") < 0)
                out.append(file ? "file " : "property ").append(encode(text)).append(' ').append(encode(entries.toString())).append('\n');
        }
        Files.writeString(Path.of(args[2]), out);
    }
}
