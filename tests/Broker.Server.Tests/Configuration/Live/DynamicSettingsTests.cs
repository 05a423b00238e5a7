using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Tests.Network;
using Xunit;

namespace Broker.Server.Tests.Configuration.Live;

public sealed class DynamicSettingsTests
{
    [Theory]
    [InlineData(96)]
    [InlineData(384)]
    [InlineData(1024)]
    public void A_broker_with_a_small_heap_refuses_only_what_the_change_breaks(long heapMiB)
    {
        BrokerOptions own = DerivedDefaults.Apply(TestOptions.With(), new ResourceLimits(heapMiB << 20, 4096));

        Assert.Null(DynamicSettings.CheckValues(own, [new("balancer.enable", "true")]));
        Assert.Equal(
            "message.max.bytes: found 200000000; must be at most socket.request.max.bytes, "
                + $"which is {own.Requests.MaxRequestBytes}.",
            DynamicSettings.CheckValues(own, [new("message.max.bytes", "200000000")]));
    }

    [Fact]
    public void Each_changes_what_a_broker_goes_by_as_if_it_had_been_started_so()
    {
        BrokerOptions own = TestOptions.With();
        foreach (DynamicSetting setting in DynamicSettings.All)
        {
            string value = setting.Definition.Default switch
            {
                "true" => "false",
                "false" or "auto" => "true",
                "80" => "90",
                "delete" => "compact",
                "CreateTime" => "LogAppendTime",
                "producer" => "zstd",
                "1" => "7",
                "0.5" => "0.1",
                _ when setting.Key.EndsWith(".level", StringComparison.Ordinal) => "5",
                _ when setting.Key.StartsWith("backup.retained.", StringComparison.Ordinal) => "5",
                _ when setting.Definition == Settings.ConnectionOverrides => "192.0.2.1:5",
                _ => "1048577",
            };
            if (setting.Definition == Settings.RebalanceRate)
                value = "7";
            BrokerOptions started = TestOptions.With($"--{setting.Key}={value}");
            BrokerOptions changed = setting.Set(own, value)!;
            Assert.NotEqual(Parts(own), Parts(changed));
            Assert.Equal(Parts(started), Parts(changed));
            Assert.Null(setting.Set(own, "?"));
        }

        static object[] Parts(BrokerOptions options) =>
        [
            options.Topics with { OtherDefaults = options.Topics.OtherDefaults.Clear() },
            string.Join(',', options.Topics.OtherDefaults),
            options.Moves, options.Scrub, options.Compaction, options.Leadership, options.Rebuilds, options.Balancer,
            options.RemoteLog, options.Offsets, options.Transactions, options.Groups.Share.MaxSessions,
            options.Backup, options.SchemaRegistry, string.Join(',', options.BudgetBytes!),
            $"{options.DemotesSlowBroker}", options.Connections,
        ];
    }
}
