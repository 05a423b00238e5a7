using System.Text.Json.Serialization;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>A share group's progress in one partition.</summary>
/// <param name="StartOffset">The first unfinished offset, or -1 if the group has no state here.</param>
/// <param name="Backlog">Unfinished jobs below the high watermark (Kafka's lag), or -1 without state.</param>
internal sealed record ShareStateResult(ErrorCode Error, long StartOffset = -1, int LeaderEpoch = -1, long Backlog = -1)
{
    /// <summary>The start offset was set explicitly, and no member has fetched since.</summary>
    public bool IsReset { get; init; }

    /// <inheritdoc cref="ShareLedger.TakesDeadLetters"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TakesDeadLetters { get; init; }

    public long InFlight { get; init; }

    /// <summary>The finished offsets after the start offset. Null from 1.4.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Finished { get; init; }

    /// <summary>Records that are backing off, or that a fetch has found to be not yet due.</summary>
    public long Delayed { get; init; }

    /// <summary>The age of the batch that holds the first unfinished record; 0 without a backlog.</summary>
    public long OldestAgeMs { get; init; }

    /// <summary>How long this leader has seen no fetch, lock or acknowledgement.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long IdleMs { get; init; }

    /// <summary>The number of jobs that a purge has finished, or a trim has deleted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Purged { get; init; }

    /// <summary>The <see cref="Details"/> as a peek of 1.4.0 reads them: -1 for a lock, or a backoff's end.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long[]? Jobs =>
        Details?.Select(job => job.Delivery > 0 ? -1 : new RecordState(job.State).NotBefore).ToArray();

    /// <summary>One for each requested offset; null if the group has no state here.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobDetail[]? Details { get; init; }

    /// <summary>For each requested message id, whether it is known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool[]? KnownIds { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LetterReport? Letters { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SlowestReader? SlowestReader { get; init; }

    /// <summary>Set if a protection is the cause of the error.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Refusal? Refusal { get; init; }

    public long PendingDeadLetters { get; init; }

    /// <summary>Why the pending dead letters could not be written, if the last attempt failed.</summary>
    public string? DeadLetterError { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ErrorCause? DeadLetterCause { get => field ?? UntypedErrors.CauseOf(DeadLetterError); init; }
}

/// <param name="State">The bits of its <see cref="RecordState"/>.</param>
/// <param name="Delivery">The number of the delivery that holds its lock; 0 without a lock.</param>
/// <param name="ClientId">Of the lock's holder, unless an earlier leader granted the lock.</param>
internal sealed record JobDetail(long State, int Delivery, string? ClientId = null, string? Host = null)
{
    public static JobDetail At(DeliveryMachine machine, long offset)
    {
        RecordState state = offset < machine.Ledger.Start ? RecordState.Finished : machine.Ledger.At(offset).Value;
        RecordLock held = machine.Locks.At(offset);
        return new(state.Bits, held.Deliveries, held.Consumer?.ClientId, held.Consumer?.Host);
    }
}
