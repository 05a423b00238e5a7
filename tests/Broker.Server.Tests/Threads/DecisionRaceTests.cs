using Broker.Interleaving;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Tests.Controller;
using Xunit;

namespace Broker.Server.Tests.Threads;

[Collection(nameof(Interleavings))]
public sealed class DecisionRaceTests
{
    [Fact]
    public void Batched_decisions_each_take_effect_once() => Interleavings.Explore(DecideAsync, seeds: 100);

    internal static async Task DecideAsync(Run run)
    {
        var self = new BrokerId(1);
        var group = new MetadataGroupFake();
        group.Commit(new ClusterCreated(ClusterId.New(new Random(1)), FeatureLevel.Newest));
        var queue = new DecisionQueue(self, group.Join(self), (_, _) => null);
        group.Lead(self);
        using var abandoned = new CancellationTokenSource();
        string[] names = ["same", "same", "other", "abandoned"];
        var statuses = new ControllerStatus[names.Length];

        await Task.WhenAll(
            [.. names.Select((_, index) => run.Start(() => AddAsync(index))), run.Start(abandoned.Cancel)]);

        Assert.Equal([ControllerStatus.Done, ControllerStatus.Refused], statuses[..2].ToHashSet());
        Assert.Equal(ControllerStatus.Done, statuses[2]);
        Assert.NotEqual(ControllerStatus.Refused, statuses[3]);
        Assert.Equal(["other", "same"], group.Image.GroupConfigs.Keys.Except(["abandoned"]));

        async Task AddAsync(int index)
        {
            string name = names[index];
            CancellationToken token = name == "abandoned" ? abandoned.Token : CancellationToken.None;
            try
            {
                statuses[index] = (await queue.DecideAsync(
                    DecisionKind.Update, image => DecisionQueueTests.Add(image, name), token)).Status;
            }
            catch (OperationCanceledException)
            {
                statuses[index] = ControllerStatus.Unknown;
            }
        }
    }
}
