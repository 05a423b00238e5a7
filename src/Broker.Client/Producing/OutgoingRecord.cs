namespace Broker.Client.Producing;

/// <summary>A record's key and value, from serdes that may have had to wait.</summary>
internal readonly record struct SerializedFields(ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value);

/// <summary>A serialized record on its way into a batch. Its bytes are borrowed from the caller.</summary>
internal readonly record struct OutgoingRecord
{
    public string Topic { get; init; }
    public int? Partition { get; init; }
    public bool PartitionsByGroup { get; init; }
    public ReadOnlyMemory<byte>? Key { get; init; }
    public ReadOnlyMemory<byte>? Value { get; init; }
    public IReadOnlyList<KeyValuePair<string, byte[]?>>? Headers { get; init; }
    public long Timestamp { get; init; }

    /// <summary>Receives the result; null if the caller does not wait for this one record.</summary>
    public TaskCompletionSource<RecordPosition>? Ack { get; init; }

    /// <summary>The <c>SendBatchAsync</c> call that sends it, if any.</summary>
    public BatchCall? Call { get; init; }

    public int IndexInCall { get; init; }

    /// <summary>Whether a failure is reported by the next flush.</summary>
    public bool IsPosted { get; init; }

    public static TaskCompletionSource<RecordPosition> NewAck() =>
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Fails a task that the caller may have discarded, without an unobserved-exception event.</summary>
    public static void Fail<T>(TaskCompletionSource<T>? result, Exception cause)
    {
        if (cause is OperationCanceledException cancelled)
            result?.TrySetCanceled(cancelled.CancellationToken);
        else
            result?.TrySetException(cause);
        _ = result?.Task.Exception;
    }

    /// <summary>A record that owns its bytes.</summary>
    public OutgoingRecord Copy() => this with
    {
        Key = ProducerRecord.NullIfDefault(Key?.ToArray()),
        Value = ProducerRecord.NullIfDefault(Value?.ToArray()),
        Headers = Headers?.Select(header => KeyValuePair.Create(header.Key, header.Value?.ToArray())).ToArray(),
    };
}
