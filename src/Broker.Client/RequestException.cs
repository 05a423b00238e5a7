using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;

namespace Broker.Client;

/// <summary>
/// A request failed with a non-retriable error, or with a retriable one that lasted until the timeout.
/// </summary>
public sealed class RequestException : BrokerException
{
    private readonly bool? _mayHaveBeenWritten;

    /// <summary>Creates an exception for a Kafka error code.</summary>
    /// <param name="what">The operation that failed, which begins the message.</param>
    /// <param name="detail">The cause. Null uses the code's standard text.</param>
    public RequestException(ErrorCode code, string what, string? detail = null, Exception? inner = null)
        : base($"{what}: {detail ?? ErrorText.MessageFor(code)} ({ErrorText.NameOf(code)})", inner) =>
        (Code, Detail) = (code, detail);

    private RequestException(string message, RequestException cause)
        : base(message, cause.InnerException) => (Code, RecordErrors) = (cause.Code, cause.RecordErrors);

    /// <summary>The Kafka error code.</summary>
    public ErrorCode Code { get; }

    /// <summary>
    /// For a failed send or transaction commit: true if it may have taken effect, so that repeating it could create a
    /// duplicate; false if it certainly did not. Not set by other operations.
    /// </summary>
    public bool MayHaveBeenWritten { get => _mayHaveBeenWritten ?? false; init => _mayHaveBeenWritten = value; }

    /// <summary>The partition that a send or read failed on, if the error concerns one.</summary>
    public TopicPartition? Partition { get; init; }

    /// <summary>After log truncation: the first offset at which the log differs from what was consumed.</summary>
    public Offset? TruncatedAt { get; init; }

    /// <summary>
    /// The records that the broker found invalid, and why. From <c>SendBatchAsync</c>, an index is the record's
    /// position in the call; otherwise it is its position in the batch that the broker rejected.
    /// </summary>
    public IReadOnlyList<RecordError> RecordErrors { get; init; } = [];

    /// <inheritdoc/>
    public override string Message =>
        Cause is { NeedsForce: true } ? $"{Summary}. To do it anyway, pass force: true." : Summary;

    /// <summary>The message without the SDK's remedy, for an interface that has other options.</summary>
    internal string Summary => base.Message;

    internal ErrorCause? Cause { get; init; }

    /// <summary>The cause alone, without the operation that failed.</summary>
    internal string? Detail { get; }

    /// <summary>Whether the cluster is too old for this release.</summary>
    internal bool IsBelowLevelFloor { get; init; }

    /// <summary>Whether a supported cluster, such as Apache Kafka, lacks the feature.</summary>
    internal bool IsFeatureMissing => Code == ErrorCode.UnsupportedVersion && !IsBelowLevelFloor;

    internal bool IsRetriable => Retriable.Is(Code)
        || Code is ErrorCode.BrokerNotAvailable or ErrorCode.TransactionAbortable or ErrorCode.RebalanceInProgress;

    // A read is counted too, which is harmless.
    internal bool IsOutcomeUnknown => _mayHaveBeenWritten ?? Code is ErrorCode.RequestTimedOut
        or ErrorCode.NetworkException or ErrorCode.NotEnoughReplicasAfterAppend or ErrorCode.UnknownServerError;

    /// <summary>This error as the result of a call with these invalid records, at least one.</summary>
    internal RequestException ForCall(RecordError[] invalid) =>
        new($"{Message}; invalid records: {invalid.Length}, the first at index {invalid[0].Index} of the call", this)
        {
            Partition = Partition,
            MayHaveBeenWritten = MayHaveBeenWritten,
            RecordErrors = invalid,
        };

    /// <summary>This error as the result of a write to a partition.</summary>
    internal RequestException ForWrite(TopicPartition partition, bool mayBeWritten) =>
        new($"{partition}: {Message}; the record {(mayBeWritten ? "may or may not be" : "was not")} written", this)
        {
            Partition = partition,
            MayHaveBeenWritten = mayBeWritten,
        };

    /// <summary>This error as the result of a call that sent other records too.</summary>
    internal RequestException ForPartialWrite() =>
        new($"{Message}; other records may have been", this) { Partition = Partition, MayHaveBeenWritten = true };

    /// <summary>This error as the result of a transaction commit.</summary>
    internal RequestException ForTransaction(bool isInDoubt) =>
        new($"the transaction {(isInDoubt ? "may or may not be committed" : "was aborted")}: {Message}", this)
        {
            Partition = Partition,
            MayHaveBeenWritten = isInDoubt,
        };
}
