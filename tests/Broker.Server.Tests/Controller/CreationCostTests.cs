using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Budgets;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.State;
using Broker.Server.Queues.Admin;
using Broker.Server.Tests.Handlers;
using Xunit;

namespace Broker.Server.Tests.Controller;

public sealed class CreationCostTests
{
    private const long HeapOfOneGiB = 768L << 20;
    private const long SharePartitionBytes = 4140;

    private readonly FakeCluster _cluster = new();
    private readonly StateBudgets _budgets = new(HeapOfOneGiB);
    private readonly Random _random = new(1);
    private int _queues;

    // Allocated bytes stand for the work, because they do not depend on the machine.
    [Fact]
    public void A_creation_allocates_at_most_twice_as_much_beside_thousands_of_queues()
    {
        var topics = new TopicWatch(_cluster);
        CreateQueues(20);
        Allocated();
        long few = Allocated();
        CreateQueues(3000);
        Allocated();

        Assert.InRange(Allocated(), 1, 2 * few);

        long Allocated()
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            CreateQueues(1);
            new MetadataBudget(_budgets).Measure(_cluster.Image, new BrokerId(1));
            Assert.Equal(2 * _queues, topics.Current.Shapes.Count);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public void A_creation_does_not_measure_the_ACLs_again()
    {
        var budget = new MetadataBudget(_budgets);
        AclBinding[] acls =
            [.. Enumerable.Range(0, 2000).Select(i => AclBinding.RoleMember("readers", $"user-{i}"))];
        _cluster.Apply(new AccessChanged([.. acls], [], []));
        budget.Measure(_cluster.Image, _cluster.Self);
        CreateQueues(1);

        long before = GC.GetAllocatedBytesForCurrentThread();
        budget.Measure(_cluster.Image, _cluster.Self);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, acls.Length);

        Assert.NotEqual(0, _budgets.Access.Used);
        _cluster.Apply(new AccessChanged([], [.. acls], []));
        budget.Measure(_cluster.Image, _cluster.Self);
        Assert.Equal(0, _budgets.Access.Used);
    }

    [Fact]
    public void Groups_see_new_topic_shapes_only_after_a_change_to_them()
    {
        var topics = new TopicWatch(_cluster);
        TopicImage topic = _cluster.AddTopic("jobs", 1);
        IReadOnlyDictionary<string, TopicShape> shapes = topics.Current.Shapes;

        _cluster.Apply(new TopicConfigsChanged(topic.Id, topic.Configs.Add("retention.ms", "1")));
        Assert.Same(shapes, topics.Current.Shapes);

        _cluster.Apply(new PartitionsAdded(topic.Id, 1, [topic.Partitions[0].Replicas]));
        Assert.Equal(new TopicShape(topic.Id, 2), topics.Current.Shapes["jobs"]);

        _cluster.Apply(new TopicDeleted(topic.Id));
        TopicImage successor = _cluster.AddTopic("jobs", 2);
        Assert.Equal(new TopicShape(successor.Id, 2), topics.Current.Shapes["jobs"]);
    }

    [Fact]
    public void The_users_of_a_dead_letter_topic_are_found_without_a_search_of_all_queues()
    {
        const string Subscription = "amqp.audit";
        CreateQueues(3);
        Assert.Empty(_cluster.Image.Totals.GroupsWithOtherDeadLetterTopic);
        Assert.Equal("queue-0", FindUser("queue-0.dlq"));

        var none = _cluster.Image.ConfigsOfGroup(Subscription);
        _cluster.Apply(new GroupConfigsChanged("queue-0", none.Add(ShareConfigTable.DeadLetterTopic, "shared")));
        _cluster.Apply(new GroupConfigsChanged(Subscription, none.Add(SubscriptionConfigs.Selector, "")));
        Assert.Null(FindUser("queue-0.dlq"));
        Assert.Equal("queue-0", FindUser("shared"));
        Assert.Equal(Subscription, FindUser(DeadLetterTopics.OfSubscription(Subscription)));

        _cluster.Apply(new GroupConfigsChanged("queue-0", none));
        _cluster.Apply(new GroupConfigsChanged(Subscription, none));
        Assert.Empty(_cluster.Image.Totals.GroupsWithOtherDeadLetterTopic);

        string? FindUser(string topic) => DeadLetterReferences.FindUser(_cluster.Image, topic, except: "");
    }

    [Fact]
    public void Ten_thousand_queues_that_have_had_workers_raise_no_budget_warning_in_one_GiB()
    {
        const int Queues = 10_000;
        CreateQueues(Queues);

        new MetadataBudget(_budgets).Measure(_cluster.Image, new BrokerId(1));
        _budgets.SharePartitions.Add("queue-*", Queues * SharePartitionBytes);
        _budgets.Groups.Add("queue-*", Queues * (GroupSizes.Group("queue-10000") + GroupSizes.Name("queue-10000")));

        Assert.All(_budgets.All, budget => Assert.False(budget.IsNearlyFull, $"{budget.Name}: {budget.Used}"));
    }

    private void CreateQueues(int count)
    {
        var budget = new MetadataBudget(_budgets);
        var ofQueue = QueueConfigs.TopicDefaults.Add(QueueConfigs.IsQueue, "true").Add("max.message.bytes", "5242880");
        for (int i = 0; i < count; i++)
        {
            string name = $"queue-{_queues++}";
            var request = new CreateTopics(
                [SpecOf($"{name}.dlq", QueueConfigs.DeadLetterDefaults), SpecOf(name, ofQueue)], ValidateOnly: false);
            Decision decision = TopicDecisions.Create(
                _cluster.Image, request, TopicDefaults.Default, new HashSet<BrokerId>(), budget);
            Assert.All(decision.Reply.Topics, topic => Assert.Null(topic.Refusal));
            foreach (MetadataRecord record in decision.Records)
                _cluster.Apply(record);
            _cluster.Apply(new GroupConfigsChanged(name, _cluster.Image.ConfigsOfGroup(name)
                .AddRange(QueueConfigs.NewGroupConfigs)
                .Add(ShareConfigTable.MaxRecordLocks, ShareConfigTable.LocksByMemory)
                .Add(ShareConfigTable.DeadLetterTopic, $"{name}.dlq")
                .Add(ShareConfigTable.DeadLetterOwner, "127.0.0.1,ANONYMOUS")));
        }
    }

    private TopicWish SpecOf(string name, IReadOnlyDictionary<string, string> configs) =>
        new(name, TopicId.New(_random), 1, 3, [], [.. QueueCreator.InOrder(configs)]);
}
