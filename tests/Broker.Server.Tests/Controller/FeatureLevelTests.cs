using Broker.Metadata;
using Broker.Model;
using Broker.Replication.Tests.Scheduling;
using Broker.Server.Controller;
using Xunit;

namespace Broker.Server.Tests.Controller;

public sealed class FeatureLevelTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    // Made where it is used, on the one thread.
    private ControllerBench Bench => field ??= ControllerBench.LedBy(1, FeatureLevel.Floor);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_level_is_raised_through_any_broker_and_again_for_nothing(int asked) => OneThread.Run(async () =>
    {
        await Bench.RegisterAllAsync();
        Assert.Equal((ControllerFault.None, null), await RaiseAsync(asked, validateOnly: false));
        Assert.Equal(FeatureLevel.Newest, Bench.WatchOf(new BrokerId(asked)).Image.Level);
        long index = Bench.Group.Image.Index;
        Assert.Equal((ControllerFault.None, null), await RaiseAsync(asked, validateOnly: false));
        Assert.Equal(index, Bench.Group.Image.Index);
    });

    [Fact]
    public void A_wish_that_is_only_to_be_judged_changes_nothing() => OneThread.Run(async () =>
    {
        await Bench.RegisterAllAsync();
        Assert.Equal((ControllerFault.None, null), await RaiseAsync(2, validateOnly: true));
        Assert.Equal(FeatureLevel.Floor, Bench.Group.Image.Level);
    });

    [Fact]
    public void An_older_broker_keeps_the_level_where_it_is() => OneThread.Run(async () =>
    {
        var third = new BrokerId(3);
        Bench.Details[third] = Bench.Details[third] with { NewestLevel = FeatureLevel.Floor };
        await Bench.RegisterAllAsync();
        (ControllerFault fault, Refusal? refusal) = await RaiseAsync(1, validateOnly: false);
        Assert.Equal(ControllerFault.Refused, fault);
        Assert.Contains("Broker 3", refusal!.Message, StringComparison.Ordinal);
        Assert.Equal(FeatureLevel.Floor, Bench.Group.Image.Level);
    });

    private Task<(ControllerFault Fault, Refusal? Refusal)> RaiseAsync(int asked, bool validateOnly) =>
        Bench.RunAsync(Bench.ClientOf(new BrokerId(asked)).RaiseFeatureLevelAsync(
            FeatureLevel.Newest, validateOnly, Patience, TestContext.Current.CancellationToken));
}
