using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>A request of the program and, once it has arrived, its response.</summary>
/// <param name="instance">The program's instance, or 0 if the sender is in none of their process groups.</param>
internal sealed class Exchange(int instance, RequestHeader header, IRequest request)
{
    public int Instance => instance;

    public RequestHeader Header => header;

    public IRequest Request => request;

    public IResponse? Response { get; set; }

    /// <summary>If set on a request, the broker does not get it, and the program gets this response.</summary>
    public IResponse? Rejection { get; set; }

    /// <summary>If set, the connection closes instead of delivering the message.</summary>
    public bool IsDropped { get; set; }

    public bool ExpectsResponse => request is not ProduceRequest { Acks: 0 };

    /// <summary>The meaning of the message in transit, as far as it follows from this exchange alone.</summary>
    public Moment Moment => Response switch
    {
        null => OfRequest,
        HeartbeatResponse { ErrorCode: ErrorCode.RebalanceInProgress } => Moment.RebalanceNotice,
        ConsumerGroupHeartbeatResponse { Assignment: not null } => Moment.RebalanceNotice,
        _ when HasError(Response) => Moment.None,
        _ => OfRequest switch
        {
            Moment.Output => Moment.OutputStored,
            Moment.Commit => Moment.CommitStored,
            Moment.TransactionCommit => Moment.TransactionStored,
            _ => Moment.None,
        },
    };

    private Moment OfRequest => request switch
    {
        ProduceRequest => Moment.Output,
        OffsetCommitRequest or ShareAcknowledgeRequest { TransactionalId: null, Topics.Count: > 0 } => Moment.Commit,
        ShareFetchRequest fetch when Acknowledges(fetch) => Moment.Commit,
        TxnOffsetCommitRequest { GenerationId: >= 0 } => Moment.TransactionOffsets | Moment.FencedOffsets,
        TxnOffsetCommitRequest => Moment.TransactionOffsets,
        EndTxnRequest { Committed: true } => Moment.TransactionCommit,
        JoinGroupRequest => Moment.Rejoin,
        _ => Moment.None,
    };

    /// <summary>The other APIs are forwarded without being parsed.</summary>
    public static bool IsRelevant(ApiKey key) => key is ApiKey.Produce or ApiKey.OffsetCommit or ApiKey.TxnOffsetCommit
        or ApiKey.EndTxn or ApiKey.JoinGroup or ApiKey.Heartbeat or ApiKey.ConsumerGroupHeartbeat
        or ApiKey.ShareFetch or ApiKey.ShareAcknowledge or ApiKey.InitProducerId;

    private static bool Acknowledges(ShareFetchRequest fetch) =>
        fetch.Topics.Any(topic => topic.Partitions.Any(partition => partition.AcknowledgementBatches.Count > 0));

    private static bool HasError(IResponse response)
    {
        bool hasError = false;
        response.ForEachError(_ => hasError = true);
        return hasError;
    }
}
