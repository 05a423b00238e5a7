using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Routing;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>Brokers keep records for a second, unless a test starts them with <see cref="Forever"/>.</summary>
public sealed class SettingAgreementTests
{
    private const string Retention = "log.retention.ms", Forever = $"{Retention}=-1";
    private const string Authorizer = "authorizer.class.name=StandardAuthorizer";

    [Fact]
    public void A_broker_that_keeps_more_counts_while_it_is_down()
    {
        using var cluster = new Cluster([], [], [], [Forever]);
        cluster.End(4);
        cluster.Write();
        cluster.AssertKept();
        Assert.Contains($"{Retention} (1000 on brokers 1, 2, 3; -1 on broker 4;", Assert.Single(cluster.Warnings));
        Assert.EndsWith("unregistered: broker 4.", cluster.Warnings[0]);
    }

    [Fact]
    public void The_value_of_a_broker_that_is_unregistered_stays_until_a_command_lowers_it()
    {
        using var cluster = new Cluster([], [], [], [Forever]);
        cluster.End(4);
        cluster.Write();
        cluster.Change(Unregister);
        cluster.AssertKept();

        cluster.Configure(BrokerId.None, "inherited.settings", null);
        cluster.AssertDeleted();
        Assert.Empty(cluster.Warnings);
    }

    [Fact]
    public void A_rolling_restart_from_files_without_the_line_lowers_nothing()
    {
        using var cluster = new Cluster([Forever], [Forever], [Forever]);
        Assert.Empty(cluster.Warnings);
        cluster.Write();
        foreach (int broker in Enumerable.Range(1, 3))
            cluster.Restart(broker);

        cluster.AssertKept();
        Assert.Contains(
            $"{Retention} (1000 on brokers 1, 2, 3; the cluster keeps -1)", Assert.Single(cluster.Warnings));
        Assert.EndsWith("--delete-config inherited.settings`.", cluster.Warnings[0]);

        // Tools delete configs that are not set, and replace all configs to change one.
        cluster.Configure(BrokerId.None, Retention, null);
        cluster.Configure(BrokerId.None, "message.max.bytes", "500000", replacesAll: true);
        cluster.AssertKept();

        cluster.Configure(BrokerId.None, Retention, "1000");
        cluster.AssertDeleted();
        Assert.Empty(cluster.Warnings);
    }

    [Fact]
    public void A_request_that_replaces_all_configs_does_not_lower_one_that_it_omits()
    {
        using var cluster = new Cluster([], [], []);
        cluster.Configure(BrokerId.None, Retention, "-1");
        cluster.Write();
        cluster.Configure(BrokerId.None, "message.max.bytes", "500000", replacesAll: true);
        cluster.AssertKept();
    }

    [Fact]
    public void A_config_of_one_broker_applies_on_all_until_it_is_deleted()
    {
        using var cluster = new Cluster([], [], [], []);
        cluster.Configure(new(4), Retention, "-1");
        cluster.Write();
        cluster.AssertKept();
        Assert.Contains("(1000 on brokers 1, 2, 3; -1 on broker 4; the cluster keeps -1)", cluster.Warnings.Single());

        cluster.Configure(new(4), Retention, null);
        cluster.AssertDeleted();
    }

    [Fact]
    public void A_broker_whose_config_keeps_more_than_that_of_all_brokers_is_not_unregistered()
    {
        using var cluster = new Cluster([], [], [], []);
        cluster.Configure(BrokerId.None, Retention, "1000");
        cluster.Configure(new(4), Retention, "-1");
        cluster.End(4);
        cluster.Write();

        Assert.Contains("would change from -1 to 1000", cluster.Try(Unregister).Refusal!.Message);
        cluster.AssertKept();

        cluster.Configure(BrokerId.None, Retention, "-1");
        cluster.Change(Unregister);
        cluster.AssertKept();
    }

    [Fact]
    public void A_dynamic_config_overrides_the_agreed_value_while_it_is_set()
    {
        using var cluster = new Cluster([], [], [Forever]);
        cluster.Configure(BrokerId.None, Retention, "1000");
        cluster.Write();
        cluster.AssertDeleted();
        Assert.Empty(cluster.Warnings);

        cluster.Restart(1);
        cluster.Configure(BrokerId.None, Retention, null);
        cluster.Write();
        cluster.AssertKept();
    }

    [Fact]
    public void A_broker_without_the_authorizer_is_reported_and_still_learns_the_settings()
    {
        using var cluster = new Cluster([], [Authorizer, Forever], [Authorizer, Forever]);

        string warning = Assert.Single(cluster.Warnings);
        Assert.Contains("authorizer.class.name (empty on broker 1; StandardAuthorizer on brokers 2, 3;", warning);
        Assert.Equal(-1, cluster.World.Seats[0].Node!.Host!.Options.Topics.RetentionTime.TotalMilliseconds);
    }

    private static Task<(ControllerFault, Refusal?)> Unregister(IController controller) =>
        controller.UnregisterBrokerAsync(new(4), RoutedWorld.Caller.Timeout, default);

    private sealed class Cluster : IDisposable
    {
        private static readonly BrokerId First = new(1);

        private readonly RoutedWorld _routed;
        private Destination? _topic;

        public Cluster(params string[][] settings)
        {
            World = new(seed: 2, new WorldOptions
            {
                Brokers = settings.Length,
                HasNemesis = false,
                HasClients = false,
                Settings = [$"{Retention}=1000"],
            });
            foreach ((BrokerSeat seat, string[] own) in World.Seats.Zip(settings))
                seat.Settings = own;
            _routed = new(World);
            UntilKnown();
        }

        public ClusterWorld World { get; }

        public string[] Warnings =>
        [
            .. Running.SelectMany(seat => seat.Node!.Host!.Health.Current())
                .Where(each => each.Kind == "settings_differ").Select(each => each.Message),
        ];

        private IEnumerable<BrokerSeat> Running => World.Seats.Where(seat => seat.IsUp);

        public void Write()
        {
            _topic ??= _routed.Create("ledger", isQueue: false);
            _routed.Produce(First, _topic, "record");
        }

        public void AssertKept() => AssertRetention(-1, records: 1);

        public void AssertDeleted() => AssertRetention(1000, records: 0);

        public void End(int broker)
        {
            World.Seat(new(broker)).Stop();
            _routed.Until(() => !World.Seat(new(broker)).IsUp && !World.Metadata.Image.IsAlive(new(broker)));
        }

        /// <summary>Without settings of its own.</summary>
        public void Restart(int broker)
        {
            End(broker);
            World.Seat(new(broker)).Settings = [];
            World.Seat(new(broker)).Start();
            UntilKnown();
        }

        public void Configure(BrokerId broker, string key, string? value, bool replacesAll = false)
        {
            ConfigChange change = new(key, value is null ? ConfigOperation.Delete : ConfigOperation.Set, value);
            Change(each => each.AlterBrokerConfigsAsync(
                new(broker, replacesAll, [change], null), false, RoutedWorld.Caller.Timeout, default));
        }

        public void Change(Func<IController, Task<(ControllerFault, Refusal?)>> change) =>
            Assert.Equal((ControllerFault.None, null), Try(change));

        public (ControllerFault Fault, Refusal? Refusal) Try(
            Func<IController, Task<(ControllerFault, Refusal?)>> change) =>
            _routed.Run(First, () => change(World.Seat(First).Node!.Services!.Controller));

        public void Dispose() => _routed.Dispose();

        private void UntilKnown() => _routed.Until(() => Running.All(seat => seat.IsReady
            && seat.Cluster!.Image.Index == World.Metadata.Image.Index
            && seat.Node!.Host!.LiveOptions.UnknownBrokers(seat.Cluster.Image).Count == 0));

        private void AssertRetention(long milliseconds, int records)
        {
            World.RunFor(TimeSpan.FromSeconds(15));
            PartitionId partition = new(_topic!.Id, 0);
            Assert.All(
                World.ReplicasOf(partition),
                id => Assert.Equal(milliseconds, World.Seat(id).SettingsOf(partition)!.RetentionMs));
            Assert.Equal(records, _routed.ReadAll(First, _topic!).Count);
        }
    }
}
