using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Routing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Exchanges.Messaging;

public sealed class QueueWatchTests
{
    private const int Queues = 100;

    private readonly FakeTimeProvider _time = new();
    private readonly Destination[] _queues;
    private readonly IMetadataSubscriber _watch;
    private readonly List<string> _checked = [];
    private readonly List<string> _notified = [];
    private TopicId[]? _refreshed = [];

    public QueueWatchTests()
    {
        Random random = new(1);
        _queues = [.. Enumerable.Range(0, Queues)
            .Select(i => new Destination($"q{i}", TopicId.New(random), 1, QueueKind.Native))];
        QueueWatch watch = new(Exists, () => false, ids => _refreshed = ids?.ToArray(), _time);
        (_watch = watch).Loaded(ClusterImage.Empty);
        foreach (Destination queue in _queues)
            watch.Add(() => _notified.Add(queue.Name), queue);

        bool Exists(Destination queue)
        {
            _checked.Add(queue.Name);
            return queue.Name is not ("q1" or "q2");
        }
    }

    [Fact]
    public void A_pass_checks_only_the_queues_that_the_changes_name()
    {
        Pass(() =>
        {
            Apply(new ExchangeDeclaration("/", "x", "direct"), new QueueDeclaration("/", "new"));
            Apply(new TopicDeleted(_queues[1].Id));
            Apply(new DeclarationRemoved(new QueueDeclaration("/", "q2") { Id = _queues[2].Id }));
            Apply(new PoliciesApplied("/", "q3", _queues[3].Id, "p", null));
        });

        Assert.Equal(["q1", "q2", "q3"], _checked);
        Assert.Equal(["q1", "q2"], _notified);
        Assert.Equal(_queues[1..4].Select(each => each.Id), _refreshed);
    }

    [Fact]
    public void A_change_that_can_end_any_queue_checks_all()
    {
        Action[] changes =
        [
            () => Apply(new BrokerFenced(new(2), default)),
            () => Apply(new DeclarationRemoved(new VirtualHostDeclaration("v"))),
            () => _watch.Loaded(ClusterImage.Empty),
            () => _watch.LeadershipChanged(MetadataLeadership.None),
        ];
        Assert.All(changes, change =>
        {
            Pass(change);
            Assert.Equal(Queues, _checked.Count);
            Assert.Equal(["q1", "q2"], _notified);
            Assert.Null(_refreshed);
        });
    }

    [Fact]
    public void New_ACLs_notify_every_consumer()
    {
        AclBinding acl = new("User:a", AclOperation.Read, AclResourceType.Topic, "q");
        AccessRules access = AccessRules.Empty.Apply(new AccessChanged([acl], [], []));
        Pass(() => _watch.Applied(ClusterImage.Empty with { Access = access }, []));

        Assert.Equal(Queues, _notified.Count);
    }

    private void Apply(params MetadataRecord[] records) => _watch.Applied(ClusterImage.Empty, records);

    /// <summary>Without a synchronization context, the pass runs within the clock's advance.</summary>
    private void Pass(Action changes)
    {
        _checked.Clear();
        _notified.Clear();
        SynchronizationContext? context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        changes();
        _time.Advance(TimeSpan.FromSeconds(1));
        SynchronizationContext.SetSynchronizationContext(context);
    }
}
