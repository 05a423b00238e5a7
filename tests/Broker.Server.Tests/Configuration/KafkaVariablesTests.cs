using System.Text;
using Broker.Server.Configuration;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class KafkaVariablesTests
{
    private const string Combined =
        """
        KAFKA_NODE_ID=2
        KAFKA_PROCESS_ROLES=broker,controller
        KAFKA_LISTENERS=IN_NET://:19092,CONTROLLER://:9093
        KAFKA_ADVERTISED_LISTENERS=IN_NET://b:19092
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,IN_NET:PLAINTEXT
        KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER
        KAFKA_CONTROLLER_QUORUM_VOTERS=1@a:9093,2@b:9093,3@c:9093
        KAFKA_HEAP_OPTS=-Xmx1g
        KAFKA_PORT=tcp://10.0.0.1:9092
        KAFKA_BROKER_RACK=

        """;

    private const string Sasl =
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SASL_PLAINTEXT,IN_NET:SASL_PLAINTEXT\n";

    private const string ZooKeeper =
        "KAFKA_ZOOKEEPER_CONNECT=z:2181\nKAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092\n";

    private readonly Dictionary<string, string> _files = [];
    private IReadOnlyList<string> _warnings = [];

    [Theory]
    [InlineData(Combined, "2 /var/lib/kafka/data *:19092 b:19092 b:9093 3")]
    [InlineData(Combined + "KAFKA_CFG_NODE_ID=3", "3 /bitnami/kafka/data *:19092 b:19092 c:9093 3")]
    [InlineData(Combined + "KAFKA_LOG_DIRS=/d\nBROKER__BROKER_ID=1", "1 /d *:19092 b:19092 a:9093 3")]
    [InlineData(ZooKeeper, "1 /var/lib/kafka/data *:29092 localhost:29092 127.0.0.1:9192 1")]
    [InlineData("KAFKA_ADVERTISED_HOST_NAME=h", "1 /var/lib/kafka/data *:9092 h:9092 127.0.0.1:9192 1")]
    [InlineData(
        ZooKeeper + "KAFKA_BROKER_ID=2\nKAFKA_CONTROLLER_QUORUM_VOTERS=1@a:9192,2@b:9192",
        "2 /var/lib/kafka/data *:29092 localhost:29092 b:9192 2")]
    public void The_variables_of_common_images_configure_a_broker(string variables, string expected)
    {
        BrokerOptions o = Load(variables);

        ListenerOptions client = Assert.Single(o.Listeners);
        Assert.Equal(
            expected,
            $"{o.Id} {o.DataDirectory} {client.Bind} {client.Advertised} {o.PeerAdvertised} {o.MetadataVoters.Count}");
        Assert.True(o.Topics.AutoCreate);
    }

    [Fact]
    public void A_complete_configuration_is_not_changed_by_the_variables()
    {
        const string File = "node.id=7\nlog.dirs=/own\nlisteners=PLAINTEXT://h:1\ncontroller.quorum.voters=7@h:2";
        BrokerOptions options = Load(Combined, File);

        Assert.Equal((7, false), (options.Id.Value, options.Topics.AutoCreate));
        Assert.Contains("KAFKA_* variables are ignored", Assert.Single(_warnings));
        Load("KAFKA_HEAP_OPTS=-Xmx1g\nKAFKA_BOOTSTRAP_SERVERS=a:1", File);
        Assert.Empty(_warnings);
    }

    [Fact]
    public void The_variables_complete_and_override_a_partial_file()
    {
        BrokerOptions options = Load(Combined, "node.id=3\nauto.create.topics.enable=false\nlog.dirs=/own");
        Assert.Equal((2, false, "/own"), (options.Id.Value, options.Topics.AutoCreate, options.DataDirectory));
    }

    [Fact]
    public void A_misspelled_variable_is_a_warning()
    {
        Load(Combined + "KAFKA_AUTO_CREATE_TOPICS_ENABLED=false");
        Assert.Contains(_warnings, warning => warning.EndsWith("did you mean auto.create.topics.enable?"));
    }

    [Theory]
    [InlineData("KAFKA_OPTS=-Dx=y -Djava.security.auth.login.config=/jaas.conf")]
    [InlineData("KAFKA_CLIENT_USERS=ann\nKAFKA_CLIENT_PASSWORDS=a\"}\nKAFKA_CONTROLLER_PASSWORD=p")]
    [InlineData("KAFKA_LISTENER_NAME_CONTROLLER_PLAIN_SASL_JAAS_CONFIG=PlainLoginModule required username=n password=p;"
        + "\nKAFKA_LISTENER_NAME_IN__NET_SCRAM___SHA___512_SASL_JAAS_CONFIG=ScramLoginModule required username=ann "
        + "password='a\"}';")]
    public void Users_and_the_peer_secret_come_from_any_image(string variables)
    {
        _files["/jaas.conf"] =
            """
            Client { DigestLoginModule required username="z" password="z"; };
            /* brokers */ KafkaServer {
                org.apache.kafka.common.security.plain.PlainLoginModule required // the users
                username="n" password="p" user_ann="a\"}";
            };
            """;

        BrokerOptions options = Load(Combined + Sasl + variables);

        Assert.True(options.Security is { BootstrapUser: "ann", BootstrapPassword: "a\"}", RequiresPeerSecret: true });
    }

    [Fact]
    public void Stores_and_their_passwords_are_in_the_secrets_directory()
    {
        _files["/etc/kafka/secrets/creds"] = "hunter2\n";
        BrokerOptions options = Load(Combined + """
            KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,IN_NET:SSL
            KAFKA_SSL_KEYSTORE_FILENAME=b.p12
            KAFKA_SSL_KEYSTORE_CREDENTIALS=creds
            """);

        var tls = options.Security.Listeners["in_net"].Tls!;
        Assert.Equal(("/etc/kafka/secrets/b.p12", "hunter2"), (tls.Keystore, tls.KeyPassword));
    }

    [Theory]
    [InlineData(ZooKeeper + "KAFKA_BROKER_ID=2", "Set KAFKA_CONTROLLER_QUORUM_VOTERS")]
    [InlineData(ZooKeeper + "KAFKA_BROKER_ID=1", "Set KAFKA_CONTROLLER_QUORUM_VOTERS")]
    [InlineData(ZooKeeper + "KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR=3", "Set KAFKA_CONTROLLER_QUORUM_VOTERS")]
    [InlineData(Combined + Sasl + "KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL=PLAIN", "sasl.bootstrap.user: ")]
    [InlineData(Combined + "KAFKA_NUM_PARTITIONS=x", "in environment variable KAFKA_NUM_PARTITIONS")]
    [InlineData(Combined + "KAFKA_AUTHORIZER_CLASS_NAMES=x", "did you mean authorizer.class.name?")]
    [InlineData(Combined + "KAFKA_SSL_KEY_CREDENTIALS=none", "cannot read /etc/kafka/secrets/none")]
    [InlineData(Combined + Sasl, "set peer.secret")]
    public void Unsafe_or_ambiguous_variables_are_errors(string variables, string message) =>
        Assert.Contains(message, Assert.Throws<ConfigurationException>(() => Load(variables)).Message);

    private BrokerOptions Load(string variables, string file = "") => BrokerOptionsLoader.Load(
        "f",
        file,
        variables.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('=', 2))
            .Reverse().DistinctBy(pair => pair[0]).ToDictionary(pair => pair[0], pair => pair[1]),
        [],
        path => Encoding.UTF8.GetBytes(_files.GetValueOrDefault(path) ?? throw new FileNotFoundException()),
        out _warnings);
}
