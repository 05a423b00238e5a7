using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Replicas;

/// <summary>
/// Describes the Raft state of partition replicas, for operators. It uses DescribeQuorum with extra fields that Apache
/// Kafka does not return. Thread-safe.
/// </summary>
internal sealed class ReplicaClient
{
    private const int PartitionsAtOnce = 500;

    private readonly ClientOptions _options;
    private readonly ConnectionPool _pool;

    internal ReplicaClient(ClientOptions options, ConnectionPool pool)
    {
        _options = options;
        _pool = pool;
    }

    /// <summary>
    /// Describes one broker's replicas of the given partitions. The result omits partitions that the broker does not
    /// host, and is empty if the broker does not support the extra fields.
    /// </summary>
    /// <exception cref="UnreachableException">The broker does not respond.</exception>
    /// <exception cref="RequestException">The broker rejected the request.</exception>
    public async Task<IReadOnlyDictionary<TopicPartition, ReplicaDescription>> DescribeAsync(
        BrokerDescription broker, IReadOnlyCollection<TopicPartition> partitions, CancellationToken token = default)
    {
        Dictionary<TopicPartition, ReplicaDescription> found = [];
        foreach (TopicPartition[] some in partitions.Chunk(PartitionsAtOnce))
        {
            BrokerConnection connection = await _pool.GetAsync(broker.Address, token).ConfigureAwait(false);
            DescribeQuorumResponse response = await connection
                .SendAsync(AskingFor(some), _options.RequestTimeout, token)
                .ConfigureAwait(false);
            AdminClient.ThrowIfFailed(
                response.ErrorCode, $"cannot describe the replicas of broker {broker.Id}", response.ErrorMessage);
            foreach (DescribeQuorumResponse.TopicData topic in response.Topics)
            {
                foreach (DescribeQuorumResponse.PartitionData partition in topic.Partitions)
                {
                    if (partition.Raft is { } raft)
                    {
                        found[new TopicPartition(topic.TopicName, partition.PartitionIndex)] =
                            Describe(broker.Id, partition, raft);
                    }
                }
            }
        }

        return found;
    }

    /// <summary>
    /// Describes the replicas on each of the given brokers. Brokers that fail are listed in
    /// <see cref="ReplicaSurvey.Silent"/>.
    /// </summary>
    public async Task<ReplicaSurvey> SurveyAsync(
        IEnumerable<BrokerDescription> brokers,
        IReadOnlyCollection<TopicPartition> partitions,
        CancellationToken token = default)
    {
        Dictionary<TopicPartition, List<ReplicaDescription>> replicas = [];
        Dictionary<BrokerId, string> silent = [];
        foreach (BrokerDescription broker in brokers.OrderBy(each => each.Id))
        {
            try
            {
                foreach ((TopicPartition partition, ReplicaDescription replica) in
                    await DescribeAsync(broker, partitions, token).ConfigureAwait(false))
                {
                    if (!replicas.TryGetValue(partition, out List<ReplicaDescription>? told))
                    {
                        replicas.Add(partition, told = []);
                    }

                    told.Add(replica);
                }
            }
            catch (Exception e) when (e is UnreachableException or RequestException)
            {
                silent[broker.Id] = e.Message;
            }
        }

        return new ReplicaSurvey(
            replicas.ToDictionary(told => told.Key, told => (IReadOnlyList<ReplicaDescription>)told.Value), silent);
    }

    private static DescribeQuorumRequest AskingFor(TopicPartition[] partitions)
    {
        DescribeQuorumRequest request = new();
        foreach (IGrouping<string, TopicPartition> topic in partitions.GroupBy(partition => partition.Topic))
        {
            DescribeQuorumRequest.TopicData data = request.Topics.Add();
            data.TopicName = topic.Key;
            foreach (TopicPartition partition in topic)
            {
                data.Partitions.Add().PartitionIndex = partition.Partition;
            }
        }

        return request;
    }

    private static ReplicaDescription Describe(
        BrokerId broker, DescribeQuorumResponse.PartitionData partition, DescribeQuorumResponse.RaftState raft)
    {
        Dictionary<BrokerId, long> ends = partition
            .CurrentVoters.Select(voter => (voter.ReplicaId, voter.LogEndOffset))
            .Concat(partition.Observers.Select(observer => (observer.ReplicaId, observer.LogEndOffset)))
            .ToDictionary(end => end.ReplicaId, end => end.LogEndOffset);
        return new ReplicaDescription
        {
            Broker = broker,
            Role = raft.Role,
            Leader = partition.LeaderId,
            Term = new Term(partition.LeaderEpoch),
            FirstIndex = new LogIndex(raft.FirstIndex),
            LastIndex = new LogIndex(raft.LastIndex),
            FlushedIndex = new LogIndex(raft.FlushedIndex),
            CommitIndex = new LogIndex(raft.CommitIndex),
            LogStart = new Offset(raft.LogStartOffset),
            LogEnd = new Offset(raft.LogEndOffset),
            HeldBackBy = raft.HeldBackBy,
            Abstains = raft.Abstains,
            IsDamaged = raft.Damaged,
            BeginsAnew = raft.BeginsAnew,
            IsStorageFull = raft.StorageFull,
            IsAsleep = raft.Asleep,
            Voters = [.. raft.Voters],
            Outgoing = [.. raft.Outgoing],
            Learners = [.. raft.Learners],
            IsConfigurationCommitted = raft.ConfigurationCommitted,
            Followers = [.. raft.Followers.Select(each => Describe(each, ends.GetValueOrDefault(each.FollowerId, -1)))],
            Elections =
            [
                .. raft.Elections.Select(election => new ElectionDescription(
                    new Term(election.Term),
                    election.LeaderId,
                    DateTimeOffset.FromUnixTimeMilliseconds(election.AtMs),
                    election.Reason)),
            ],
            HighWatermark = raft.Role == "leader" ? partition.HighWatermark : -1,
        };
    }

    private static FollowerDescription Describe(DescribeQuorumResponse.FollowerState follower, long end) => new(
        follower.FollowerId,
        follower.State,
        new LogIndex(follower.MatchIndex),
        end,
        follower.HeardMs < 0 ? null : TimeSpan.FromMilliseconds(follower.HeardMs),
        follower.InSync,
        follower.Abstains);
}
