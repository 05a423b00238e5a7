using Broker.Model;
using Broker.Protocol;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Queues.State;
using Broker.Server.Routing.Operations;

namespace Broker.Server.Routing.Calls;

/// <summary>Maps results to and from the one layout that they share on the wire.</summary>
internal readonly record struct ResultFields(
    long Offset,
    long End,
    IReadOnlyList<AcquiredRange> Ranges,
    IReadOnlyList<AbortedTransaction> Aborted,
    bool IsDownloading,
    int LockDurationMs,
    TransactionClaim? Transaction,
    string[] Topics,
    RecordBytes Records)
{
    /// <summary>The values of the fields that an operation does not use.</summary>
    public static ResultFields None => new(-1, -1, [], [], false, 0, null, [], default);

    public static ResultFields Of(PartResult part) => part switch
    {
        AppendResult result => OfWrite(result) with { Offset = result.BaseOffset },
        OffsetResult result => None with { Offset = result.Offset },
        LogReadResult read => OfPoll(read) with { Offset = read.Start, End = read.End, Aborted = read.Aborted },
        ReceiveResult result => OfPoll(result) with
        {
            Offset = result.IsIsolated ? result.Ranges[0].First : -1,
            LockDurationMs = result.LockDurationMs,
        },
        TransactionResult result => None with { Transaction = result.Next },
        DescribeGroupResult result => None with { Topics = result.Topics, End = result.Members },
        QueueResult { Counts: var (messages, bytes, consumers) } result =>
            OfPoll(result) with { Offset = messages, End = bytes, LockDurationMs = consumers },
        _ => OfWrite(part),
    };

    public PartResult ToResult(CallKind kind, int index, ErrorCode error, string? message) => kind switch
    {
        CallKind.Produce => new AppendResult(index, error, message) { BaseOffset = Offset, Cause = CauseOf(message) },
        CallKind.ListOffsets => new OffsetResult(index, error, message) { Offset = Offset },
        CallKind.Read or CallKind.Browse => new LogReadResult(index, error, message)
        {
            Records = Records,
            Ranges = Ranges,
            IsDownloading = IsDownloading,
            Start = Offset,
            End = End,
            Aborted = Aborted,
        },
        CallKind.Receive or CallKind.Subscribe => new ReceiveResult(index, error, message)
        {
            Records = Records,
            Ranges = Ranges,
            IsDownloading = IsDownloading,
            IsIsolated = Offset >= 0,
            LockDurationMs = LockDurationMs,
        },
        CallKind.InitTransaction or CallKind.EndTransaction =>
            new TransactionResult(index, error, message) { Next = Transaction },
        CallKind.DescribeGroup => new DescribeGroupResult(index, error, message) { Topics = Topics, Members = End },
        CallKind.Count or CallKind.TransientAppend or CallKind.Transient => new QueueResult(index, error, message)
        {
            Records = Records,
            Ranges = Ranges,
            Counts = new(Offset, End, LockDurationMs),
        },
        _ => new PartResult(index, error, message) { Cause = CauseOf(message) },
    };

    // The layout has no tagged fields, so a write's reason takes a field that release 1.4.0 ignores for it.
    private static ResultFields OfWrite(PartResult part) => None with { End = ErrorCause.ToWire(part.Cause).Reason };

    private ErrorCause? CauseOf(string? message) => ErrorCause.FromWire((short)End) ?? UntypedErrors.CauseOf(message);

    private static ResultFields OfPoll(PollResult result) =>
        None with { Records = result.Records, Ranges = result.Ranges, IsDownloading = result.IsDownloading };
}
