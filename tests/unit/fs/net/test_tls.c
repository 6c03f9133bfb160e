/* Trust and identity from the files that Java's programs are given, each tried in a handshake. The openssl program
 * makes them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <cmocka.h>
#include <glib/gstdio.h>
#include <stdio.h>
#include <stdlib.h>
#include <openssl/err.h>
#include <sys/socket.h>
#include <unistd.h>
#include "fs/net/tls.h"

#define CA "openssl ca -config ca.conf -name c -cert ca.pem -keyfile ca.key "
#define ISSUE "openssl req -x509 -nodes -CA ca.pem -CAkey ca.key "
/* A store with the client's key in second place. */
#define TWO(first, name) "sh -c 'cat " first " client.key client.crt > two." name "'"

/* One authority; a server `localhost` and a client that it has signed; each as PEM and PKCS12, also as keytool wrote
 * that for long. */
static const char *const make_files[] = {
        "openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.pem -subj /CN=authority -days 2",
        "openssl req -newkey rsa:2048 -nodes -keyout server.key -out server.csr -subj /CN=localhost",
        "openssl x509 -req -in server.csr -CA ca.pem -CAkey ca.key -CAcreateserial -out server.pem -days 2",
        "openssl req -newkey rsa:2048 -nodes -keyout client.key -out client.csr -subj /CN=anna",
        "openssl x509 -req -in client.csr -CA ca.pem -CAkey ca.key -CAcreateserial -out client.crt -days 2",
        "openssl rsa -in client.key -aes256 -passout pass:secret -out client.locked",
        "sh -c 'cat client.locked client.crt > client.pem'",
        "openssl pkcs12 -export -in client.crt -inkey client.key -passout pass:secret -out client.p12",
        "openssl pkcs12 -export -legacy -in client.crt -inkey client.key -passout pass:secret -out client.old",
        "openssl pkcs12 -export -nokeys -in ca.pem -passout pass:secret -out ca.p12",
        "sh -c 'printf \"\\316\\316\\316\\316\" > a.jceks; echo $(cat ca.pem) > ca.line; head -5 ca.pem > ca.cut'",
        "openssl x509 -in ca.pem -outform DER -out ca.der",
        "openssl rsa -in client.key -traditional -aes256 -passout pass:secret -out client.traditional",
        "sh -c 'mkdir cas; cp ca.pem cas; openssl rehash cas'",
        "sh -c 'printf \"[c]\\ndatabase=index\\ndefault_md=sha256\\n\" > ca.conf; : > index'",
        "openssl pkcs12 -export -nokeys -nomac -certpbe NONE -in ca.pem -passout pass: -out ca.unsealed",
        "openssl pkcs12 -export -nokeys -certpbe NONE -in ca.pem -passout pass:secret -out ca.clear",
        "openssl pkcs12 -export -nomac -in client.crt -inkey client.key -passout pass:secret -out client.unsealed",
        "openssl pkcs12 -export -in client.crt -inkey client.key -passout pass: -out client.open",
        ISSUE "-newkey rsa:1024 -subj /CN=short -out short.pem -keyout short.pem",
        ISSUE "-key server.key -sha1 -subj /CN=sha1 -out sha1.crt",
        ISSUE "-key server.key -addext extendedKeyUsage=serverAuth -subj /CN=server -out only_server.crt",
        "openssl req -x509 -key server.key -subj /CN=stranger -out stranger.crt",
        TWO("stranger.crt server.key", "stranger"),
        TWO("only_server.crt server.key", "server"),
        TWO("short.pem", "short"),
        TWO("server.pem server.key", "equals"),
        CA "-gencrl -crldays 2 -out empty.crl",
        CA "-revoke server.pem",
        CA "-gencrl -crldays 2 -out server.crl",
};

static int make_all(void **state)
{
    g_autofree char *dir = g_dir_make_tmp("test_tls.XXXXXX", NULL);
    assert_int_equal(g_chdir(dir), 0);
    for (size_t i = 0; i < G_N_ELEMENTS(make_files); i++) {
        int status;
        g_autofree char *out = NULL, *err = NULL;
        assert_true(g_spawn_command_line_sync(make_files[i], &out, &err, &status, NULL));
        if (status != 0)
            fail_msg("%s: %s", make_files[i], err);
    }
    *state = g_steal_pointer(&dir);
    return 0;
}

static int remove_all(void **state)
{
    g_autofree char *dir = *state, *command = g_strdup_printf("rm -r '%s'", dir);
    return g_chdir("/") < 0 || !g_spawn_command_line_sync(command, NULL, NULL, NULL, NULL);
}

/* Settings as `key=value` in one text; `@FILE` is the content of a file. */
static GHashTable *settings(const char *text)
{
    GHashTable *table = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    g_auto(GStrv) pairs = g_strsplit(text, " ", -1);
    for (char **pair = pairs; *pair && **pair; pair++) {
        char *value = strchr(*pair, '='), *content = NULL;
        *value++ = '\0';
        if (*value == '@')
            assert_true(g_file_get_contents(value + 1, &content, NULL, NULL));
        g_hash_table_replace(table, g_strconcat("ssl.", *pair, NULL), content ? content : g_strdup(value));
    }
    return table;
}

static SSL *new_server(int fd)
{
    SSL_CTX *ctx = SSL_CTX_new(TLS_server_method());
    assert_int_equal(SSL_CTX_use_certificate_file(ctx, "server.pem", SSL_FILETYPE_PEM), 1);
    assert_int_equal(SSL_CTX_use_PrivateKey_file(ctx, "server.key", SSL_FILETYPE_PEM), 1);
    assert_int_equal(SSL_CTX_load_verify_locations(ctx, "ca.pem", NULL), 1);
    SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_client_CA_list(ctx, SSL_load_client_CA_file("ca.pem"));
    SSL *server = SSL_new(ctx);
    SSL_set_fd(server, fd);
    SSL_set_accept_state(server);
    SSL_CTX_free(ctx);
    return server;
}

/* What comes of it: "anna" or "nobody" as the server sees the client, or why there is no connection; to be freed. */
static char *shake_hands(const struct tls *tls, const char *host)
{
    int fds[2], rc = 0;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    SSL *server = new_server(fds[0]), *client = tls_begin(tls, host, fds[1]);
    bool served = false;
    char name[64] = "nobody", *why = NULL;
    for (int round = 0; !why && !(rc == 1 && served); round++) {
        if (round == 10)
            why = g_strdup_printf(
                    "the server refuses: %s", X509_verify_cert_error_string(SSL_get_verify_result(server)));
        served = served || SSL_do_handshake(server) == 1;
        if (rc != 1)
            rc = SSL_do_handshake(client);
        if (rc != 1 && SSL_get_error(client, rc) != SSL_ERROR_WANT_READ)
            why = tls_why(client, rc);
    }
    X509 *cert = SSL_get1_peer_certificate(server);
    if (cert)
        X509_NAME_get_text_by_NID(X509_get_subject_name(cert), NID_commonName, name, sizeof name);
    X509_free(cert);
    SSL_free(server);
    SSL_free(client);
    close(fds[0]);
    close(fds[1]);
    return why ? why : g_strdup(name);
}

static void files_of_every_kind(void **state)
{
    static const struct {
        const char *settings, *host, *result;
    } cases[] = {
            {"truststore.location=ca.pem", "localhost", "nobody"},
            {"truststore.location=ca.pem", "127.0.0.1",
                    "the server's certificate is not accepted: IP address mismatch; use a host name that is in the "
                    "certificate, or set "
                    "ssl.endpoint.identification.algorithm to an empty value"},
            {"truststore.location=ca.pem endpoint.identification.algorithm=", "127.0.0.1", "nobody"},
            {"truststore.certificates=@ca.pem", "localhost", "nobody"},
            {"truststore.location=server.pem", "localhost", "nobody"},
            {"truststore.location=client.crt", "localhost",
                    "the server's certificate is not accepted: self-signed certificate in certificate chain; "
                    "set ssl.truststore.location to a file with its CA"},
            {"truststore.location=ca.p12 truststore.password=secret truststore.type=JKS", "localhost", "nobody"},
            {"truststore.location=ca.p12 truststore.password=wrong", "", "ca.p12: ssl.truststore.password is wrong"},
            {"truststore.location=ca.p12", "", "ca.p12: ssl.truststore.password is missing"},
            {"truststore.location=a.jceks", "",
                    "a.jceks: JCEKS is not supported; convert it with `keytool -importkeystore -srckeystore 'a.jceks' "
                    "-destkeystore 'a.jceks'.p12 -deststoretype PKCS12`"},
            {"truststore.location=/dev/zero", "",
                    "ssl.truststore.location: /dev/zero: larger than the limit of 16 MiB"},
            {"ca.location=cas crl.location=/dev/zero", "",
                    "ssl.crl.location: /dev/zero: larger than the limit of 16 MiB"},
            {"ca.location=cas crl.location=ca.pem", "", "ca.pem: no start line"},
            {"truststore.location=ca.cut", "", "ca.cut: damaged, or not in PEM, PKCS12 or JKS format"},
            {"ca.location=ca.der endpoint.identification.algorithm=none", "127.0.0.1", "nobody"},
            {"ca.location=cas crl.location=empty.crl", "localhost", "nobody"},
            {"ca.location=cas crl.location=server.crl", "localhost",
                    "the server's certificate is not accepted: certificate revoked"},
            {"ca.pem=@ca.line certificate.pem=@client.crt key.pem=@client.key", "localhost", "anna"},
            {"ca.location=ca.pem certificate.location=client.crt key.location=client.traditional key.password=secret",
                    "localhost", "anna"},
            {"ca.location=ca.pem key.location=client.key", "", "client.key: there is no certificate for this key"},
            {"ca.location=ca.pem certificate.location=client.crt key.location=server.key", "",
                    "server.key: private key mismatch"},
            {"truststore.location=client.locked", "", "client.locked: there is no certificate in it"},
            {"truststore.location=ca.pem keystore.location=client.p12 keystore.password=secret", "localhost", "anna"},
            {"truststore.location=ca.pem keystore.location=client.old keystore.password=secret", "localhost", "anna"},
            {"truststore.location=ca.pem keystore.location=client.pem key.password=secret", "localhost", "anna"},
            {"truststore.location=ca.pem keystore.certificate.chain=@client.crt keystore.key=@client.key", "localhost",
                    "anna"},
            {"truststore.location=ca.pem keystore.location=client.pem key.password=wrong", "",
                    "client.pem: ssl.key.password is wrong"},
            {"truststore.location=ca.unsealed truststore.password=changeit", "localhost", "nobody"},
            {"truststore.location=ca.clear", "localhost", "nobody"},
            {"truststore.location=ca.clear truststore.password=wrong", "",
                    "ca.clear: ssl.truststore.password is wrong"},
            {"ca.location=ca.pem keystore.location=client.unsealed keystore.password=secret", "localhost", "anna"},
            {"ca.location=ca.pem keystore.location=client.unsealed keystore.password=wrong", "",
                    "client.unsealed: ssl.keystore.password is wrong"},
            {"ca.location=ca.pem keystore.location=client.open", "localhost", "anna"},
            {"ca.location=ca.pem keystore.location=client.p12 keystore.password=secret key.password=unused",
                    "localhost", "anna"},
            {"ca.location=ca.pem keystore.location=two.stranger", "localhost", "anna"},
            {"ca.location=ca.pem keystore.location=two.server", "localhost", "anna"},
            {"ca.location=ca.pem keystore.location=two.short", "localhost", "anna"},
            {"ca.location=ca.pem keystore.location=two.equals", "localhost", "localhost"},
            {"ca.location=ca.pem keystore.location=short.pem", "",
                    "short.pem: ee key too small: this system's OpenSSL refuses short keys, such as RSA-1024; the "
                    "certificate needs a longer one"},
            {"ca.location=ca.pem", "localhost.", "nobody"},
            {"truststore.location=ca.pem keystore.location=client.crt", "",
                    "client.crt: there is no private key in it"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GHashTable) table = settings(cases[i].settings);
        struct tls *tls = NULL;
        char *result = NULL;
        if (tls_new(table, "ssl.", &tls, &result) == 0)
            result = shake_hands(tls, cases[i].host);
        if (strcmp(result, cases[i].result) != 0)
            fail_msg("%s, %s: %s", cases[i].settings, cases[i].host, result);
        tls_free(tls);
        g_free(result);
    }
}

/* OpenSSL 3.0 refuses to send it. 3.5 leaves the decision to the server. */
static void a_client_certificate_with_sha1(void **state)
{
    g_autoptr(GHashTable) table = settings("ca.location=ca.pem certificate.location=sha1.crt key.location=server.key");
    struct tls *tls = NULL;
    g_autofree char *why = NULL;
    if (tls_new(table, "ssl.", &tls, &why) == 0)
        why = shake_hands(tls, "localhost");
    assert_non_null(strstr(why, tls ? "the server refuses: CA signature digest" : "needs a signature with SHA-256"));
    tls_free(tls);
}

static void hints_name_the_settings_of_the_file(void **state)
{
    g_autoptr(GHashTable) table = g_hash_table_new(g_str_hash, g_str_equal);
    static const char *const cases[][3] = {{"client.crt", "localhost", "set zookeeper.ssl.truststore.location"},
            {"ca.pem", "127.0.0.1", "set zookeeper.ssl.endpoint.identification.algorithm"}};
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        struct tls *tls = NULL;
        g_autofree char *why = NULL;
        g_hash_table_insert(table, (char *)"zookeeper.ssl.truststore.location", (char *)cases[i][0]);
        assert_int_equal(tls_new(table, "zookeeper.ssl.", &tls, &why), 0);
        why = shake_hands(tls, cases[i][1]);
        assert_non_null(strstr(why, cases[i][2]));
        tls_free(tls);
    }
}

/* The client's error when a server with this version and these ciphers requires a certificate; to be freed. */
static char *refusal_without_certificate(int version, const char *ciphers)
{
    g_autoptr(GHashTable) table = settings("truststore.location=ca.pem");
    struct tls *tls = NULL;
    char byte, *why = NULL;
    int fds[2], rc, rounds = 0;
    assert_int_equal(tls_new(table, "ssl.", &tls, &why), 0);
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    SSL *server = new_server(fds[0]), *client = tls_begin(tls, "localhost", fds[1]);
    SSL_set_verify(server, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    assert_int_equal(SSL_set_max_proto_version(server, version), 1);
    assert_int_equal(SSL_set_cipher_list(server, ciphers), 1);
    do {
        assert_true(++rounds < 10);
        SSL_do_handshake(server);
        ERR_clear_error();
        rc = SSL_read(client, &byte, 1); /* in TLS 1.3 the alert comes after the client's handshake */
    } while (SSL_get_error(client, rc) == SSL_ERROR_WANT_READ);
    why = tls_why(client, rc);
    assert_non_null(why);
    SSL_free(server);
    SSL_free(client);
    close(fds[0]);
    close(fds[1]);
    tls_free(tls);
    return why;
}

static void missing_client_certificate(void **state)
{
    g_autofree char *tls12 = refusal_without_certificate(TLS1_2_VERSION, "DEFAULT");
    g_autofree char *tls13 = refusal_without_certificate(TLS1_3_VERSION, "DEFAULT");
    assert_non_null(strstr(tls12, "asked for a client certificate"));
    assert_non_null(strstr(tls13, "asked for a client certificate"));

    /* control: the same alert as in TLS 1.2, for another cause */
    g_autofree char *no_shared_cipher = refusal_without_certificate(TLS1_2_VERSION, "PSK");
    assert_true(g_str_has_suffix(no_shared_cipher, "handshake failure"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(files_of_every_kind),
            cmocka_unit_test(a_client_certificate_with_sha1), cmocka_unit_test(hints_name_the_settings_of_the_file),
            cmocka_unit_test(missing_client_certificate)};
    return cmocka_run_group_tests(tests, make_all, remove_all);
}
