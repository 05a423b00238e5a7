using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>A Kafka request of the program, or its response.</summary>
internal sealed class KafkaExchange(int instance, RequestHeader header, IRequest request) : Exchange(instance)
{
    public override string Name => $"{header.ApiKey} {(Response is null ? "request" : "response")}";

    public RequestHeader Header => header;

    public IRequest Request => request;

    public IResponse? Response { get; init; }

    /// <summary>If set on a request, the broker does not get it, and the program gets this response.</summary>
    public IResponse? Rejection { get; set; }

    public bool HasSucceeded => Response is not null && !HasError(Response);

    public bool ExpectsResponse => request is not ProduceRequest { Acks: 0 };

    public override Moment Moment => Response switch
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
        FetchRequest or ShareFetchRequest => Moment.Read,
        JoinGroupRequest => Moment.Rejoin,
        _ => Moment.None,
    };

    /// <summary>The other APIs are forwarded without being parsed.</summary>
    public static bool IsRelevant(ApiKey key) => key is ApiKey.Produce or ApiKey.OffsetCommit or ApiKey.TxnOffsetCommit
        or ApiKey.EndTxn or ApiKey.JoinGroup or ApiKey.Heartbeat or ApiKey.ConsumerGroupHeartbeat
        or ApiKey.ShareFetch or ApiKey.ShareAcknowledge or ApiKey.InitProducerId
        or ApiKey.Fetch or ApiKey.ListOffsets or ApiKey.Metadata or ApiKey.ApiVersions;

    public override void Reject()
    {
        base.Reject();
        ProduceResponse response = new();
        foreach (var topic in ((ProduceRequest)request).TopicData)
        {
            var result = response.Responses.Add();
            (result.Name, result.TopicId) = (topic.Name, topic.TopicId);
            foreach (var partition in topic.PartitionData)
            {
                result.PartitionResponses.Add(
                    new() { Index = partition.Index, ErrorCode = ErrorCode.NotEnoughReplicas, BaseOffset = -1 });
            }
        }

        Rejection = response;
    }

    private static bool Acknowledges(ShareFetchRequest fetch) =>
        fetch.Topics.Any(topic => topic.Partitions.Any(partition => partition.AcknowledgementBatches.Count > 0));

    private static bool HasError(IResponse response)
    {
        bool hasError = false;
        response.ForEachError(_ => hasError = true);
        return hasError;
    }
}
