using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class MoveLimitsTests
{
    private const string Rate = "--replica.catch.up.bytes.per.second=134217728";
    private const string Adds = "--replica.catch.up.add.write.rate=";

    [Fact]
    public void The_write_rate_is_added_in_a_new_cluster_without_a_set_rate_or_on_request()
    {
        Assert.False(IsHard(Load(), isNew: true));
        Assert.True(IsHard(Load(), isNew: false));
        Assert.True(IsHard(Load(Rate), isNew: true));
        Assert.True(IsHard(DynamicSettings.Find(Settings.CatchUpBytes.Key)!.Set(Load(), "134217728")!, isNew: true));
        Assert.True(IsHard(Load(Adds + "false"), isNew: true));
        Assert.False(IsHard(Load(Rate, Adds + "true"), isNew: false));
    }

    private static bool IsHard(BrokerOptions options, bool isNew) =>
        options.Moves.IsCatchUpLimitHard(ClusterImage.Empty with { AdaptsCatchUp = isNew });

    private static BrokerOptions Load(params string[] settings) => BrokerOptionsLoader.Load(
        "test", """{"broker.id": 1, "data.dir": "d", "listeners.c.bind": "a:9092", "metadata.voters": "2@b:9192"}""",
        [], settings);
}
