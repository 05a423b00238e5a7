using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Voters;

/// <summary>Describes the metadata quorum, and adds and removes its voters. Thread-safe.</summary>
internal sealed class QuorumClient
{
    private const string MetadataTopic = "__cluster_metadata";

    private readonly ClientOptions _options;
    private readonly AdminClient _admin;

    internal QuorumClient(ClientOptions options, AdminClient admin)
    {
        _options = options;
        _admin = admin;
    }

    /// <summary>Returns the quorum's leader, voters and observers.</summary>
    /// <exception cref="RequestException">The broker returned an error.</exception>
    public async Task<QuorumDescription> DescribeAsync(CancellationToken token = default)
    {
        DescribeQuorumRequest request = new();
        DescribeQuorumRequest.TopicData topic = request.Topics.Add();
        topic.TopicName = MetadataTopic;
        topic.Partitions.Add().PartitionIndex = 0;
        DescribeQuorumResponse response = await _admin.AskAnyAsync(request, token).ConfigureAwait(false);
        const string what = "the metadata voters can't be described";
        AdminClient.ThrowIfFailed(response.ErrorCode, what, response.ErrorMessage);
        DescribeQuorumResponse.PartitionData quorum = response.Topics.Single().Partitions.Single();
        AdminClient.ThrowIfFailed(quorum.ErrorCode, what, quorum.ErrorMessage);
        return new QuorumDescription(
            quorum.LeaderId,
            new Term(quorum.LeaderEpoch),
            quorum.HighWatermark,
            [
                .. quorum.CurrentVoters.OrderBy(voter => voter.ReplicaId)
                    .Select(voter => new QuorumReplica(voter.ReplicaId, voter.LogEndOffset)),
            ],
            [
                .. quorum.Observers.OrderBy(observer => observer.ReplicaId)
                    .Select(observer => new QuorumReplica(observer.ReplicaId, observer.LogEndOffset)),
            ]
        )
        {
            Diverged = [.. quorum.Diverged],
        };
    }

    /// <summary>Adds a running broker to the voters, and returns when the change is complete.</summary>
    /// <exception cref="RequestException">
    /// The request was rejected, and nothing changed. After <see cref="ErrorCode.RequestTimedOut"/>, the result is
    /// unknown.
    /// </exception>
    /// <exception cref="UnreachableException">The connection failed; the voter may have been added.</exception>
    public async Task AddVoterAsync(BrokerId broker, CancellationToken token = default)
    {
        AddRaftVoterRequest request = new()
        {
            VoterId = broker,
            TimeoutMs = (int)(_options.RequestTimeout.TotalMilliseconds * 0.8),
        };
        AddRaftVoterResponse response = await _admin.TellAsync(request, token).ConfigureAwait(false);
        AdminClient.ThrowIfFailed(response.ErrorCode, $"broker {broker} was not added", response.ErrorMessage);
    }

    /// <summary>Removes a broker from the voters, whether or not it is running.</summary>
    /// <exception cref="RequestException">
    /// The request was rejected, and nothing changed. After <see cref="ErrorCode.RequestTimedOut"/>, the result is
    /// unknown.
    /// </exception>
    /// <exception cref="UnreachableException">The connection failed; the voter may have been removed.</exception>
    public async Task RemoveVoterAsync(BrokerId broker, CancellationToken token = default)
    {
        RemoveRaftVoterResponse response = await _admin
            .TellAsync(new RemoveRaftVoterRequest { VoterId = broker }, token)
            .ConfigureAwait(false);
        AdminClient.ThrowIfFailed(response.ErrorCode, $"broker {broker} was not removed", response.ErrorMessage);
    }
}
