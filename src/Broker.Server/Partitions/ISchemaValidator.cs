using Broker.Metadata;
using Broker.Protocol.Records;

namespace Broker.Server.Partitions;

/// <summary>Checks records against this broker's copy of the schema registry. Thread-safe.</summary>
internal interface ISchemaValidator
{
    /// <summary>Starts the check of one batch.</summary>
    /// <param name="isInline">The caller is an I/O thread, so the check does only cheap work.</param>
    /// <param name="isCurrent">The copy was refreshed after the batch arrived, so an unknown id is an error.</param>
    ISchemaCheck Begin(string topic, TopicSettings settings, int batchBytes, bool isInline, bool isCurrent);

    /// <summary>Catches up with all registrations that have returned. False if that timed out.</summary>
    Task<bool> RefreshAsync(TimeSpan timeout);
}

/// <summary>The check of one batch.</summary>
internal interface ISchemaCheck : IRecordCheck
{
    /// <summary>Unless this is None after the last record, records were skipped and the verdict is void.</summary>
    IntakeNeed Need { get; }

    /// <summary>Counts the rejected records, once the verdict is final.</summary>
    void Complete();
}

/// <summary>Why a batch could not be validated.</summary>
internal enum IntakeNeed
{
    None,

    /// <summary>The work is too expensive for an I/O thread.</summary>
    Thread,

    /// <summary>It has a schema id that may have been registered a moment ago.</summary>
    Refresh,

    /// <summary>Its payloads take too long to check.</summary>
    SmallerBatch,
}
