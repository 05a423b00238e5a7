using System.Collections;
using System.Globalization;
using System.Reflection;
using Broker.Metadata;
using Broker.MetadataQuorum;
using Broker.Raft;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Broker.Server.Node;
using Broker.Storage;
using Xunit;

namespace Broker.Server.Tests.Configuration;

/// <summary>
/// Catches settings that are parsed and then ignored: each must change an option that the broker reads outside of
/// loading and validation. What the broker does with the value is covered by each feature's tests.
/// </summary>
public sealed class SettingEffectTests
{
    private const string Minimal =
        """{"broker.id": 1, "data.dir": "d", "listeners.c.bind": "a:9092", "metadata.voters": "2@b:9192"}""";

    private static readonly Type[] ComponentOptions =
    [
        typeof(ReplicaHostOptions), typeof(RaftOptions), typeof(QuorumOptions), typeof(LogOptions),
        typeof(TopicSettings), typeof(TopicDefaults),
    ];

    private static readonly Type[] Loading =
        [typeof(BrokerOptionsLoader), typeof(BrokerOptionsRules), typeof(AddressDefaults)];

    private static readonly HashSet<string> Read = PropertyReads.In(
        ComponentOptions.Append(typeof(BrokerNode)).Select(type => type.Assembly).Distinct()
            .Append(Assembly.Load("Broker.Tiering")).Append(Assembly.Load("Broker.Amqp"))
            .Append(Assembly.Load("Broker.SchemaRegistry"))
            .SelectMany(assembly => assembly.GetTypes())
            .Where(type => !Loading.Contains(type.DeclaringType ?? type))
            .Where(type => type.Namespace != "Broker.Server.Configuration.Live"));

    public static TheoryData<string> Keys => [.. Settings.All.Select(each => each.Key).Except(StoreTypes)];

    private static string[] StoreTypes => ["ssl.keystore.type", "ssl.truststore.type"];

    [Fact]
    public void Store_types_are_documented_as_having_no_effect() => Assert.All(
        StoreTypes, key => Assert.StartsWith("Has no effect", Settings.All.Single(each => each.Key == key).Meaning));

    [Theory]
    [MemberData(nameof(Keys))]
    public void A_setting_changes_an_option_that_the_broker_reads(string key)
    {
        (string Name, string Value)[] defaults = [.. Flatten(Load(Prerequisites(key)))];
        string[] changed = [.. Samples(Settings.All.Single(setting => setting.Key == key))
            .Select(value => TryLoad([.. Prerequisites(key), $"--{key}={value}"])).OfType<BrokerOptions>()
            .SelectMany(Flatten).Except(defaults).Select(option => option.Name).Distinct()];

        Assert.True(changed.Length > 0, $"No sample value of {key} changes any option.");
        Assert.True(changed.Any(IsRead), $"{key} sets {string.Join(", ", changed)}, which nothing reads.");
    }

    [Fact]
    public void Options_that_are_passed_on_to_a_component_are_read() => Assert.Empty(
        ComponentOptions.SelectMany(Settable).Select(NameOf).Except(Read));

    [Theory]
    [InlineData(1200, 12)]
    [InlineData(5600, 100)]
    [InlineData(601, 2)]
    public void The_election_timeout_range_reaches_Raft(int max, int jitterTicks)
    {
        BrokerOptions options = Load($"--raft.election.max.ms={max}");
        RaftOptions raft = NodeReplicas.OptionsOf(ReplicaHostOptions.Default, options).Raft;
        Assert.Equal((12, jitterTicks), (raft.ElectionTicks, raft.ElectionJitterTicks));
    }

    [Theory]
    [InlineData(600, 50, 2, 12)]
    [InlineData(300, 50, 2, 6)]
    [InlineData(60, 20, 1, 3)]
    [InlineData(2, 1, 1, 2)]
    public void Heartbeats_fit_into_any_election_timeout(int min, int tickMs, int heartbeatTicks, int electionTicks)
    {
        var host = NodeReplicas.OptionsOf(ReplicaHostOptions.Default, Load($"--raft.election.min.ms={min}"));
        Assert.Equal(TimeSpan.FromMilliseconds(tickMs), host.Tick);
        Assert.Equal((heartbeatTicks, electionTicks), (host.Raft.HeartbeatTicks, host.Raft.ElectionTicks));
    }

    [Theory]
    [InlineData(FeatureLevel.Oldest, FeatureLevel.Floor)]
    [InlineData(FeatureLevel.Floor, FeatureLevel.Floor)]
    [InlineData(FeatureLevel.Newest, FeatureLevel.Newest)]
    [InlineData(FeatureLevel.Newest + 1, null)]
    public void A_new_cluster_starts_at_the_floor_or_above(int given, int? level) =>
        Assert.Equal(level, TryLoad([$"--metadata.founding.level={given}"])?.FoundingLevel);

    // The executable, which this suite does not reference, sets up logging and starts the HTTP server.
    // The suite does not reference the HTTP API either.
    private static bool IsRead(string option) => Read.Contains(option)
        || RepositoryFiles.Read("src", "Broker.HttpApi", "Pipeline", "ApiPipeline.cs").Contains(
            option.Replace("HttpApiOptions.", "Options.HttpApi.", StringComparison.Ordinal), StringComparison.Ordinal)
        || (ServingSource("BrokerService.cs") + ServingSource("ServeCommand.cs")).Contains(
            option.Replace("BrokerOptions.", "options.", StringComparison.Ordinal), StringComparison.Ordinal);

    private static string ServingSource(string file) =>
        RepositoryFiles.Read("src", "Broker.Cli", "Commands", "Serving", file);

    private static IEnumerable<string> Samples(SettingDefinition setting) =>
        decimal.TryParse(setting.Default, CultureInfo.InvariantCulture, out decimal number)
            ? new[] { number - 1, number + 1, number / 2, 3, 30_000 }
                .Select(each => each.ToString(CultureInfo.InvariantCulture))
            : [.. setting.Allowed.Split(' ', ','), "3", "200000000", "c:1", "3@c:1",
                "c:SSL", "file:/k", "RULE:a/b/", "0123456789abcdef"];

    /// <summary>A security setting applies only where TLS or SASL is on.</summary>
    private static string[] Prerequisites(string key) =>
        key == HttpApiSettings.Enable.Key ? ["--http.bind=a:3"]
        : key.StartsWith("site.", StringComparison.Ordinal) ? ["--remote.storage.url=s3://bucket", "--site.name=east"]
        : key == AmqpSettings.SecurityProtocol.Key ? ["--amqp.bind=a:3"]
        : key.StartsWith("http.oidc.", StringComparison.Ordinal)
            ? [.. Prerequisites(SecuritySettings.Issuer.Key), "--sasl.enabled.mechanisms=OAUTHBEARER,PLAIN",
                "--http.oidc.client.id=console"]
        : SecuritySettings.All.All(each => each.Key != key) ? [] :
    [
        "--listeners.ssl.bind=a:1", "--listeners.sasl_ssl.bind=a:2", "--peer.ssl.migration=true",
        "--ssl.keystore.location=k", "--ssl.truststore.location=t", "--sasl.bootstrap.user=u",
        "--sasl.oauthbearer.expected.issuer=https://i", "--sasl.oauthbearer.expected.audience=b",
        key == "sasl.bootstrap.password" ? $"--{key}=p" : "--sasl.bootstrap.password.file=p",
        "--listener.name.c.connections.max.reauth.ms=7",
    ];

    private static BrokerOptions Load(params string[] settings) =>
        BrokerOptionsLoader.Load("test", Minimal, [], settings);

    private static BrokerOptions? TryLoad(string[] settings)
    {
        try
        {
            return Load(settings);
        }
        catch (ConfigurationException)
        {
            return null;
        }
    }

    private static IEnumerable<(string Name, string Value)> Flatten(object options) => Settable(options.GetType())
        .Where(property => property.Name != nameof(BrokerOptions.Given))
        .SelectMany(property => property.GetValue(options) switch
        {
            Dictionary<string, ListenerProtocol> listeners => listeners.Values.SelectMany(Flatten),
            IEnumerable items => [(NameOf(property), string.Join(',', items.Cast<object>()))],
            { } nested and not ValueType => Flatten(nested).Append((NameOf(property), "set")),
            var value => [(NameOf(property), $"{value}")],
        });

    private static IEnumerable<PropertyInfo> Settable(Type type) =>
        type.GetProperties(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(property => property.CanWrite);

    private static string NameOf(PropertyInfo property) => $"{property.DeclaringType!.Name}.{property.Name}";
}
