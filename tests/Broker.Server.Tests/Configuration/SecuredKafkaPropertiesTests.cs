using System.Text;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class SecuredKafkaPropertiesTests
{
    private const string Plain =
        """
        node.id=1
        log.dirs=/data
        controller.quorum.voters=1@a:9093,2@b:9093,3@c:9093
        controller.listener.names=CONTROLLER
        listeners=CLIENT://:9092,CONTROLLER://:9093,INNER://:9094
        inter.broker.listener.name=INNER
        listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,INNER:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
        sasl.enabled.mechanisms=PLAIN
        sasl.mechanism.inter.broker.protocol=PLAIN
        sasl.mechanism.controller.protocol=PLAIN
        listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule \
            required username="node" password="short" user_node="short";
        listener.name.inner.plain.sasl.jaas.config=PlainLoginModule required user_node="short";
        listener.name.client.plain.sasl.jaas.config=PlainLoginModule required user_ann="a" user_root="r;\\"=//";
        authorizer.class.name=kafka.security.authorizer.AclAuthorizer
        super.users=User:node;User:root

        """;

    private const string Tls =
        """
        listener.security.protocol.map=CLIENT:SASL_SSL,INNER:SASL_SSL,CONTROLLER:SASL_SSL,OTHER:SSL
        ssl.keystore.location=/k.jks
        ssl.truststore.location=/t.jks
        ssl.keystore.type=JKS
        ssl.protocol=TLS
        ssl.enabled.protocols=TLSv1.2,TLSv1.1,TLSv1
        ssl.cipher.suites=
        listener.name.other.ssl.client.auth=REQUIRED

        """;

    private readonly Dictionary<string, byte[]> _files = [];
    private IReadOnlyList<string> _warnings = [];

    [Fact]
    public void Jaas_logins_become_users_and_the_peer_secret()
    {
        BrokerOptions options = Load(Plain);

        Assert.Equal(("root", "r;\"=//"), (options.Security.BootstrapUser, options.Security.BootstrapPassword));
        Assert.Equal(["ann", "root"], options.Security.JaasUsers!.Keys.Order());
        Assert.True(options.Security.RequiresPeerSecret && options.Authorization.IsEnabled);
        Assert.DoesNotContain(_warnings.Concat(options.Given.Values), text => text.Contains("short"));
        Assert.Equal(options.Security.PeerSecrets, Load(Plain + "node.id=2").Security.PeerSecrets);
        Assert.NotEqual(options.Security.PeerSecrets, Load(Plain.Replace("short", "other")).Security.PeerSecrets);
    }

    [Theory]
    [InlineData("")]
    [InlineData("inter.broker.listener.name=\nsecurity.inter.broker.protocol=SASL_SSL")]
    public void Sasl_over_tls_between_nodes_becomes_mutual_tls(string lines)
    {
        SecurityOptions security = Load(Plain + Tls + lines).Security;

        Assert.True(security is { RequiresPeerTls: true, HasPeerSecret: false });
        Assert.Contains(_warnings, warning => warning.Contains("peer.ssl.principals"));
    }

    [Fact]
    public void Peers_use_the_stores_of_the_inter_broker_listener_if_there_are_no_others()
    {
        const string Lines =
            """
            listener.security.protocol.map=CLIENT:PLAINTEXT,INNER:SSL,CONTROLLER:PLAINTEXT
            listener.name.inner.ssl.keystore.location=inner.pem
            listener.name.inner.ssl.truststore.location=ca.pem
            """;
        Assert.True(Load(Plain + Lines).Security.Peers is { Tls: { Keystore: "inner.pem", Truststore: "ca.pem" } });
    }

    [Fact]
    public void Token_settings_of_a_listener_apply()
    {
        const string Lines =
            """
            listener.name.client.sasl.enabled.mechanisms=OAUTHBEARER
            listener.name.client.oauthbearer.sasl.server.callback.handler.class=\
                org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler
            listener.name.client.sasl.oauthbearer.expected.issuer=https://id.example
            listener.name.client.oauthbearer.sasl.oauthbearer.expected.audience=kafka
            """;
        Assert.True(Load(Plain + Lines).Security.Tokens is { Issuer: "https://id.example", Audiences: ["kafka"] });
    }

    [Fact]
    public void Config_providers_are_resolved()
    {
        _files["/s/all"] = Encoding.UTF8.GetBytes("rack = a\n");
        _files["/s/one"] = Encoding.UTF8.GetBytes("b\n");
        const string Lines =
            """
            config.providers=f,d,e
            config.providers.f.class=org.apache.kafka.common.config.provider.FileConfigProvider
            config.providers.d.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
            config.providers.e.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
            broker.rack=${f:/s/all:rack}-${d:/s:one}-${e:ZONE}-${x:y}
            """;
        Assert.Equal("a-b-c-${x:y}", Load(Plain + Lines).Rack);
        Assert.Contains(
            "broker.rack: cannot resolve 'NONE'",
            Assert.Throws<ConfigurationException>(() => Load(Plain + Lines + "${e:NONE}")).Message);
    }

    [Theory]
    [InlineData("listener.name.gone.ssl.cipher.suites=")]
    [InlineData("kafka.rest.client.ssl.cipher.suites=")]
    public void An_empty_list_of_cipher_suites_has_no_effect(string line) =>
        Assert.Equal(Load(Plain + Tls).Given.Keys.Order(), Load(Plain + Tls + line).Given.Keys.Order());

    [Fact]
    public void Cipher_suites_must_fit_an_enabled_version()
    {
        const string Lines =
            """
            ssl.enabled.protocols=TLSv1.2
            ssl.cipher.suites=TLS_AES_256_GCM_SHA384
            """;

        Assert.Contains(
            "ssl.cipher.suites: no suite belongs to a version in ssl.enabled.protocols",
            Assert.Throws<ConfigurationException>(() => Load(Plain + Tls + Lines)).Message);
    }

    [Fact]
    public void One_run_lists_every_key_to_change()
    {
        _files["/k.jks"] = [0xFE, 0xED, 0xFE, 0xED, 0];
        const string Lines =
            """
            ssl.truststore.location=
            ssl.cipher.suites=TLS_RSA_WITH_3DES_EDE_CBC_SHA
            principal.builder.class=com.example.Builder
            sasl.enabled.mechanisms=GSSAPI
            log.dirs=/a,/b
            """;

        IReadOnlyList<string> errors = Assert.Throws<ConfigurationException>(() => Load(Plain + Tls + Lines)).Errors;

        Assert.Equal(
            [
                "log.dirs", "principal.builder.class", "sasl.enabled.mechanisms", "ssl.cipher.suites",
                "ssl.keystore.location", "ssl.truststore.location",
            ],
            errors.Select(error => error.Split(':')[0]).Order(StringComparer.Ordinal));
        Assert.EndsWith(
            "keytool -importkeystore -srckeystore /k.jks -srcstoretype JKS -destkeystore /k.p12 "
            + "-deststoretype PKCS12",
            errors[^1]);
    }

    private BrokerOptions Load(string content) => BrokerOptionsLoader.Load(
        "f",
        content,
        [new("ZONE", "c")],
        [],
        path => _files.GetValueOrDefault(path) ?? throw new FileNotFoundException(),
        out _warnings);
}
