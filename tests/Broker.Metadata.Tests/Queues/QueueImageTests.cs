using Broker.Metadata.Exchanges;
using Broker.Metadata.Tests.Protection;
using Broker.Model;
using Xunit;

namespace Broker.Metadata.Tests.Queues;

public sealed class QueueImageTests
{
    private static readonly ClusterImage Image = WithEveryKind();

    [Theory]
    [InlineData("native", "Native", "native.dlq")]
    [InlineData("native-queue.dlq", "Native", "native-queue.dlq.dlq")]
    [InlineData("declared", "Declared", null)]
    [InlineData("temp-queue.1.a", "Temporary", "temp-queue.1.a.dlq")]
    [InlineData("later.delayed", "Delay", null)]
    [InlineData("native.dlq", "DeadLetters", null)]
    [InlineData("missing.dlq", "ShareGroup", null)]
    [InlineData("plain", "ShareGroup", null)]
    [InlineData("transient", "ShareGroup", null)]
    public void A_group_has_the_kind_and_dead_letter_topic_of_its_queue(string name, string kind, string? letters)
    {
        QueueImage group = Image.GroupOf(name);

        Assert.Equal((kind, letters), ($"{group.Kind}", group.DeadLetterTopic));
        Assert.Equal(group.Kind.OwnsTopic, Image.FindQueue(name) is not null);
    }

    [Fact]
    public void Every_name_of_a_queue_leads_to_the_same_answers()
    {
        foreach (QueueImage queue in Image.ReplicatedQueues.Concat(Image.DeclaredQueues))
        {
            QueueImage byAddress = Image.FindQueue("/", queue.Declaration?.Name ?? queue.Name)!;
            QueueImage[] others = [Image.FindQueue(queue.Id)!, byAddress, Image.QueueOf(byAddress.Address!)];

            Assert.All(others, other => Assert.Equal(AnswersOf(queue), AnswersOf(other)));
        }

        static object AnswersOf(QueueImage queue) =>
            (queue.Kind, queue.Id, queue.Name, queue.Declaration, queue.Rules, queue.DeadLetterTopic, queue.Owner);
    }

    [Fact]
    public void A_transient_queue_takes_nothing_from_a_group_or_topic_of_its_name()
    {
        ClusterImage image = Create(Image, "transient", isQueue: true).Then(new ProtectionChanged("transient", false));
        image = image.Then(new GroupConfigsChanged(
            "transient", image.ConfigsOfGroup("transient").Add(ShareConfigTable.RecordTtlMs, "5")));
        QueueImage queue = image.FindQueue("/", "transient")!;

        Assert.Equal((QueueKind.Transient, null, null), (queue.Kind, queue.Topic, queue.Rules.TtlMs));
        Assert.Empty(queue.Protections);
        Assert.Equal(5, image.FindQueue("transient")!.Rules.TtlMs);
    }

    [Fact]
    public void A_deletion_belongs_to_the_topic_for_which_it_began()
    {
        TopicId id = Image.Topics["native"].Id;
        ClusterImage deleting = Image.Then(new QueueDeletionChanged("native", new(id, new(1), default)));
        ClusterImage replaced = Create(deleting.Then(new TopicDeleted(id)), "native", isQueue: true);
        ClusterImage converted = deleting.Then(new TopicConfigsChanged(id, Image.Topics["native"].Configs.Clear()));

        Assert.Equal(QueueState.Live, Image.FindQueue(id)!.State);
        Assert.Equal(QueueState.Deleting, deleting.FindQueue(id)!.State);
        Assert.Equal(QueueState.Deleting, converted.GroupOf("native").State);
        Assert.Equal(QueueState.Live, replaced.FindQueue("native")!.State);
        Assert.Equal(id, Assert.Single(replaced.DeletingQueues).Deletion!.Topic);
    }

    [Fact]
    public void A_reset_returns_to_the_dead_letter_exchange_but_a_config_that_an_old_release_deleted_does_not()
    {
        const string Letters = ShareConfigTable.DeadLetterTopic;
        ClusterImage image = new ReviewBench("queue q 'x-dead-letter-exchange':'x'").Image;
        ClusterImage set = image.Then(new GroupConfigsChanged("q", image.ConfigsOfGroup("q").SetItem(Letters, "t")));
        ClusterImage old = image.Then(new GroupConfigsChanged("q", image.ConfigsOfGroup("q").Remove(Letters)));
        ReviewBench reset = new("") { Image = set };

        Assert.True(reset.Run($"unset q {Letters}").RulesOf("q").UsesDeadLetterExchange);
        Assert.Equal("q.dlq", old.GroupOf("q").DeadLetterTopic);
    }

    [Theory]
    [InlineData("queue q 'x-max-length':3", 3L, null)]
    [InlineData("queue q 'x-max-length':3,'x-overflow':'reject-publish'", 3L, 3L)]
    [InlineData("queue q 'x-max-length':3; set q broker.backlog.overflow reject", 3L, 3L)]
    [InlineData("queue q", null, null)]
    public void A_partition_gets_the_resolved_length_limit(string steps, long? limit, long? refusing) => Assert.Equal(
        new QueueTerms(QueueKind.Declared, limit, refusing), new ReviewBench(steps).Image.GroupOf("q").Terms);

    private static ClusterImage WithEveryKind()
    {
        ClusterImage image =
            new ReviewBench("queue declared; exchange later x-delayed-message 'x-delayed-type':'direct'").Image;
        foreach (string name in (string[])["native", "native-queue.dlq", "temp-queue.1.a"])
            image = Create(image, name, isQueue: true);
        BrokerRegistration owner = image.Brokers.Values.First();
        return Create(Create(image, "native.dlq", isQueue: false), "plain", isQueue: false).Then(
            new QueueDeclaration("/", "transient")
            {
                Id = new(Guid.NewGuid()),
                Topic = "transient",
                Owner = owner.Id,
                Process = owner.Process,
            });
    }

    private static ClusterImage Create(ClusterImage image, string name, bool isQueue) => image.Then(new TopicCreated(
        new(Guid.NewGuid()), name, [[image.Brokers.Keys.First()]],
        ClusterImage.Empty.ConfigsOfGroup("").Add(QueueConfigs.IsQueue, isQueue ? "true" : "false")));
}
