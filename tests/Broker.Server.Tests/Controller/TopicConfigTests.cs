using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication.Tests.Scheduling;
using Broker.Server.Controller;
using Xunit;

namespace Broker.Server.Tests.Controller;

/// <summary>Changes of topics' configs, through any broker.</summary>
public sealed class TopicConfigTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    // Made where it is used, on the one thread.
    private ControllerBench Bench => field ??= ControllerBench.LedBy(1);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Whoever_was_asked_shows_the_change_and_runs_by_it(int asked) => OneThread.Run(async () =>
    {
        TopicImage topic = await CreateAsync("t");
        MetadataWatch watch = Bench.WatchOf(new BrokerId(asked));
        long before = watch.Topology;
        TopicAnswer answer = await AlterAsync(asked, validateOnly: false, Wish(topic, "retention.ms", "5"));
        Assert.Equal((ControllerFault.None, "t", topic.Id), (answer.Fault, answer.Name, answer.Id));
        Assert.Equal("5", watch.Image.FindTopic("t")!.Configs["retention.ms"]);
        Assert.NotEqual(before, watch.Topology);

        long index = Bench.Group.Image.Index;
        Assert.Equal(
            ControllerFault.None, (await AlterAsync(asked, false, Wish(topic, "retention.ms", "5"))).Fault);
        Assert.Equal(index, Bench.Group.Image.Index);
    });

    [Fact]
    public void The_reconciler_gets_all_topics_once_and_then_only_the_changed_ones() => OneThread.Run(async () =>
    {
        await CreateAsync("unchanged");
        TopicImage topic = await CreateAsync("t");
        MetadataWatch watch = Bench.WatchOf(new BrokerId(1));
        Assert.Null(watch.TakeChanges().Topics);

        await AlterAsync(1, validateOnly: false, Wish(topic, "retention.ms", "5"));
        Assert.Equal(topic.Id, Assert.Single(watch.TakeChanges().Topics!));
        Assert.Empty(watch.TakeChanges().Topics!);
    });

    [Fact]
    public void A_wish_that_is_only_to_be_judged_changes_nothing() => OneThread.Run(async () =>
    {
        TopicImage topic = await CreateAsync("t");
        Assert.Equal(
            ControllerFault.None, (await AlterAsync(2, validateOnly: true, Wish(topic, "retention.ms", "5"))).Fault);
        Assert.Empty(Bench.Group.Image.FindTopic("t")!.Configs);
        TopicAnswer refused = await AlterAsync(2, validateOnly: true, Wish(topic, "retention.ms", "-5"));
        Assert.Equal(RefusalReason.InvalidConfig, refused.Refusal?.Reason);
    });

    [Fact]
    public void Each_topic_is_answered_for_itself() => OneThread.Run(async () =>
    {
        TopicImage topic = await CreateAsync("t");
        TopicImage other = await CreateAsync("other");
        ImmutableArray<TopicAnswer> answers = await AlterAllAsync(
            2, false, [Wish(topic, "retention.mss", "5"), Wish(other, "retention.ms", "7")]);
        Assert.Equal([ControllerFault.Refused, ControllerFault.None], answers.Select(answer => answer.Fault));
        Assert.Empty(Bench.Group.Image.FindTopic("t")!.Configs);
        Assert.Equal("7", Bench.Group.Image.FindTopic("other")!.Configs["retention.ms"]);
    });

    private static TopicConfigWish Wish(TopicImage topic, string name, string value) =>
        new(topic.Name, topic.Id, false, [new ConfigChange(name, ConfigOperation.Set, value)]);

    private async Task<TopicImage> CreateAsync(string name)
    {
        if (Bench.Group.Image.Brokers.Count == 0)
            await Bench.RegisterAllAsync();
        await Bench.RunAsync(Bench.ClientOf(new BrokerId(1)).CreateTopicsAsync(
            [ControllerBench.Wish(name)], false, TimeSpan.FromMilliseconds(1), TestContext.Current.CancellationToken));
        return Bench.Group.Image.FindTopic(name)!;
    }

    private async Task<TopicAnswer> AlterAsync(int asked, bool validateOnly, TopicConfigWish wish) =>
        Assert.Single(await AlterAllAsync(asked, validateOnly, [wish]));

    private Task<ImmutableArray<TopicAnswer>> AlterAllAsync(
        int asked, bool validateOnly, ImmutableArray<TopicConfigWish> wishes) =>
        Bench.RunAsync(Bench.ClientOf(new BrokerId(asked)).AlterTopicConfigsAsync(
            wishes, validateOnly, Patience, TestContext.Current.CancellationToken));
}
