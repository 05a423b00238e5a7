using Broker.Server.Configuration;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class KafkaPropertiesTests
{
    private const string Combined =
        """
        process.roles=broker,controller
        node.id=2
        log.dirs=/data
        listeners=PLAINTEXT://:9092,CONTROLLER://:9093
        controller.listener.names=CONTROLLER
        controller.quorum.voters=1@a:9093,2@b:9093,3@c:9093

        """;

    private const string Dynamic = "controller.quorum.voters=\ncontroller.quorum.bootstrap.servers=";
    private const string Map = "listener.security.protocol.map=";

    [Theory]
    [InlineData("", "*:9092 b:9092 *:9093 b:9093")]
    [InlineData("advertised.listeners=PLAINTEXT://nat:1", "*:9092 nat:1 *:9093 b:9093")]
    [InlineData("listeners=PLAINTEXT://[::1]:1, CONTROLLER://10.0.0.2:9093", "[::1]:1 [::1]:1 10.0.0.2:9093 b:9093")]
    [InlineData("process.roles=broker\nnode.id=4\nlisteners=PLAINTEXT://d:9092", "d:9092 d:9092 d:9192 d:9192")]
    [InlineData("process.roles=controller\nlisteners=CONTROLLER://:9093", "*:9094 b:9094 *:9093 b:9093")]
    [InlineData(Map + "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL", "*:9092 b:9092 *:9093 b:9093")]
    public void Listeners_become_client_and_peer_addresses(string lines, string expected)
    {
        BrokerOptions options = Load(lines);
        ListenerOptions client = Assert.Single(options.Listeners);
        Assert.Equal(expected, $"{client.Bind} {client.Advertised} {options.PeerBind} {options.PeerAdvertised}");
    }

    [Theory]
    [InlineData("localhost:9093", "2@localhost:9093")]
    [InlineData("a:9093", "1@a:9093")]
    [InlineData("a:9093,b:9093\nadvertised.listeners=CONTROLLER://b:9093", "1@a:9093,2@b:9093")]
    public void Bootstrap_servers_become_voters(string lines, string voters) =>
        Assert.Equal(voters, string.Join(',', Load(Dynamic + lines).MetadataVoters));

    [Theory]
    [InlineData("  broker.rack = a b \t", "a b")]
    [InlineData("broker.rack:a=b#c", "a=b#c")]
    [InlineData("broker.rack\ta", "a")]
    [InlineData("broker.rack=a\\\r\n   #b\\", "a#b")]
    [InlineData("! comment\\\rbroker.rack=a\\\\\r# comment", @"a\")]
    [InlineData(@"broker\.rack=\:\t\u00e4", ":\tä")]
    [InlineData("broker.rack=a\nbroker.rack=b", "b")]
    public void Java_properties_syntax_is_parsed(string lines, string rack) => Assert.Equal(rack, Load(lines).Rack);

    [Fact]
    public void Keys_without_effect_share_one_warning()
    {
        const string Lines = "num.io.threads=8\nlog.retention.hours=2\nmy.plugin=x\nauto.create.topics.enable=TRUE";
        BrokerOptions options = BrokerOptionsLoader.Load(
            "f", Combined + Lines, [], [], out IReadOnlyList<string> warnings);
        Assert.Equal((TimeSpan.FromHours(2), true), (options.Topics.RetentionTime, options.Topics.AutoCreate));
        Assert.Equal(["These settings in f have no effect: my.plugin, num.io.threads."], warnings);
    }

    [Fact]
    public void Listeners_keep_their_security_protocols()
    {
        BrokerOptions options = Load(
            """
            listeners=SASL_SSL://:1,INNER://:2,SSL://:3,CONTROLLER://:9093
            listener.security.protocol.map=INNER:SSL,SSL:PLAINTEXT,CONTROLLER:SSL,UNUSED:SSL
            ssl.keystore.location=shared.pem
            ssl.truststore.location=ca.crt
            listener.name.controller.ssl.keystore.location=peer.pem
            """);
        Assert.Equal(
            ["inner shared.pem 0", "sasl_ssl shared.pem 2"],
            options.Security.Listeners.Select(
                each => $"{each.Key} {each.Value.Tls?.Keystore} {each.Value.Mechanisms.Count}"));
        Assert.True(options.Security.Peers is { AcceptsPlaintext: false, Tls.Keystore: "peer.pem" });
    }

    [Theory]
    [InlineData("ssl.keystore.location=k", "does not enable TLS: ssl.keystore.location.")]
    [InlineData("listener.name.plaintext.sasl.enabled.mechanisms=PLAIN", "does not enable SASL")]
    [InlineData("allow.everyone.if.no.acl.found=false", "authorizer.class.name is not set")]
    [InlineData(Map + "PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT\nssl.keystore.location=k\nssl.client.auth=required",
        ": ssl.client.auth.")]
    [InlineData("broker.rack='a'", "part of the value")]
    [InlineData("broker.rack=a # first row", "part of the value")]
    public void A_setting_that_is_probably_a_mistake_causes_a_warning(string lines, string warning)
    {
        BrokerOptionsLoader.Load("f", Combined + lines, [], [], out IReadOnlyList<string> warnings);
        Assert.Contains(warning, Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Overrides_apply_across_spellings()
    {
        BrokerOptions options = BrokerOptionsLoader.Load(
            "f", Combined, [new("BROKER__BROKER_ID", "3"), new("BROKER__DATA_DIR", "x")], ["--log.dirs=y"]);
        Assert.Equal("3 y c:9093", $"{options.Id} {options.DataDirectory} {options.PeerAdvertised}");
    }

    [Theory]
    [InlineData("node.id=x", "node.id: invalid value 'x' in f line 7")]
    [InlineData("broker.id=3", "node.id: conflicts with broker.id")]
    [InlineData("log.dirs=/a,/b", "one directory")]
    [InlineData(@"log.dirs=C:\users", "four hexadecimal digits")]
    [InlineData("log.retention.hour=9", "did you mean log.retention.hours?")]
    [InlineData("LOG_RETENTION_HOURS=9", "did you mean log.retention.hours?")]
    [InlineData("listeners=b:9092", "NAME://host:port")]
    [InlineData("advertised.listeners=OTHER://b:1", "also in listeners")]
    [InlineData(Dynamic + "a:9093,b:9093", "cannot determine the voters' ids")]
    [InlineData("hunter2", "f line 7: expected key=value")]
    [InlineData("delegation.token.secret.key=hunter2", "unsupported security setting")]
    [InlineData("listener.name.plaintext.plain.sasl.jaas.config=hunter2", "in JAAS syntax")]
    [InlineData("sasl.jaas.config=Krb5LoginModule required keyTab=hunter2;", "expected: PlainLoginModule")]
    [InlineData("ssl.keystore.key=hunter2", "set ssl.keystore.location instead")]
    [InlineData("principal.builder.class=x", "unsupported security setting")]
    [InlineData("create.topic.policy.class.name=x", "unsupported security setting")]
    [InlineData("listeners=SECURE://:1,CONTROLLER://:9093", "no protocol for listener SECURE")]
    [InlineData(Map + "CONTROLER:SSL", "no protocol for listener CONTROLLER")]
    [InlineData(Map + "CONTROLLER:SASL_SSL", "required for mutual TLS on 'peer'")]
    [InlineData(Map + "CONTROLLER:SASL_SSL\npeer.secret.file=f", "required for mutual TLS on 'peer'")]
    [InlineData("security.inter.broker.protocol=SASL_PLAINTEXT", "set peer.secret")]
    [InlineData(Map + "CONTROLLER:SASL_PLAINTEXT", "set peer.secret")]
    [InlineData(Map + "CONTROLLER:SSL\nsecurity.inter.broker.protocol=PLAINTEXT", "uses SSL between nodes")]
    [InlineData("process.roles=controller\nlisteners=CONTROLLER://:9093\nsuper.users=User:a", "no client listener")]
    public void Unsafe_or_ambiguous_settings_are_errors(string lines, string message)
    {
        string actual = Assert.Throws<ConfigurationException>(() => Load(lines)).Message;
        Assert.Contains(message, actual, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", actual, StringComparison.Ordinal);
    }

    private static BrokerOptions Load(string lines) => BrokerOptionsLoader.Load("f", Combined + lines, [], []);
}
