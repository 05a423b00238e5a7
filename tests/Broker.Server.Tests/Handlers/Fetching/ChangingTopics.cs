using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Server.Partitions;
using Broker.Server.Tests.Security;

namespace Broker.Server.Tests.Handlers.Fetching;

/// <summary>Topics on a bench that change at random, in each way that a fetch response can show.</summary>
internal sealed class ChangingTopics
{
    public const int Count = 3;
    public const int Partitions = 6;
    public const int BatchBytes = 100;

    private readonly HandlerBench _bench;
    private readonly Random _random;
    private readonly TopicImage[] _topics = new TopicImage[Count];
    private readonly FakePartition[][] _hosted = new FakePartition[Count][];

    public ChangingTopics(HandlerBench bench, Random random)
    {
        (_bench, _random) = (bench, random);
        for (int topic = 0; topic < Count; topic++)
            Create(topic);
        Grant(denied: -1);
    }

    /// <summary>The latest topic with that number, even if it is deleted.</summary>
    public TopicImage this[int topic] => _topics[topic];

    public FakePartition this[int topic, int index] => _hosted[topic][index];

    public void Change()
    {
        int topic = _random.Next(Count);
        FakePartition partition = _hosted[topic][_random.Next(Partitions)];
        if (_bench.Partitions.Find(partition.Id) is null)
            return;

        switch (_random.Next(60))
        {
            case 0:
                partition.LogStart += 1;
                break;
            case 1 or 2 or 3:
                partition.FirstOpen = partition.FirstOpen is null ? partition.End : null;
                break;
            case 4:
                Elect(partition, leader: _random.Next(1, 3));
                break;
            case 5:
                partition.Diverging = new EpochEnd(new Term(4), new Offset(0));
                break;
            case 6:
                Delete(topic);
                break;
            case 7:
                Delete(topic);
                Create(topic);
                break;
            case 8:
                partition.Become(PartitionFault.LeaderNotReady);
                break;
            case 9:
                _bench.Cluster.Register(3);
                break;
            case 10:
                // The metadata is ahead of the replicas, which wakes no fetch.
                DeleteFromImage(topic);
                break;
            case 11:
                _bench.Cluster.Forget(_random.Next(2, 4));
                break;
            case < 20:
                partition.Become(partition.ReadFault);
                break;
            default:
                partition.Append(BatchBytes);
                break;
        }
    }

    /// <summary>Changes the ACLs, which may take one topic from the user.</summary>
    public void ChangeAccess() => Grant(denied: _random.Next(-1, Count));

    /// <summary>Ends every fault, so that fetches wait again.</summary>
    public void Recover()
    {
        Grant(denied: -1);
        for (int topic = 0; topic < Count; topic++)
        {
            if (_bench.Cluster.Image.FindTopic(_topics[topic].Id) is null)
                Create(topic);
            foreach (FakePartition partition in _hosted[topic])
            {
                if (partition.Diverging is not null)
                    partition.Diverging = null;
                if (partition.ReadFault != PartitionFault.None)
                    Elect(partition, leader: 1);
            }
        }
    }

    private static void Elect(FakePartition partition, int leader)
    {
        partition.Leader = new(new BrokerId(leader), partition.Leader.Epoch.Next());
        partition.Become(leader == 1 ? PartitionFault.None : PartitionFault.NotLeader);
    }

    private void Create(int topic)
    {
        TopicImage image = _topics[topic] = _bench.Cluster.AddTopic($"topic-{topic}", Partitions);
        _hosted[topic] = [.. Enumerable.Range(0, Partitions).Select(index => _bench.Partitions.Host(image, index))];
        foreach (FakePartition partition in _hosted[topic])
            partition.ChecksEpoch = true;
    }

    private void DeleteFromImage(int topic)
    {
        if (_bench.Cluster.Image.FindTopic(_topics[topic].Id) is not null)
            _bench.Cluster.Apply(new TopicDeleted(_topics[topic].Id));
    }

    private void Delete(int topic)
    {
        DeleteFromImage(topic);
        foreach (FakePartition partition in _hosted[topic])
        {
            _bench.Partitions.Remove(partition);
            Elect(partition, leader: -1);
        }
    }

    private void Grant(int denied)
    {
        SecuredBench.Grant(
            _bench,
            _topics.Where((_, at) => at != denied).Select(each => SecuredBench.OnTopic(AclOperation.Read, each.Name)));
        _bench.Services.Authorizer.NotifyWatchers();
    }
}
