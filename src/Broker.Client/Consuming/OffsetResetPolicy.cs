namespace Broker.Client;

/// <summary>Where a consumer reads when there is no committed offset, or its position is not in the log.</summary>
public enum OffsetResetPolicy
{
    /// <summary>From the start of the log.</summary>
    Earliest,

    /// <summary>
    /// From the end of the log. Partitions created after a group began to read are read from their start.
    /// </summary>
    Latest,

    /// <summary>Reading throws until the application seeks. Log truncation is reported the same way.</summary>
    Error,
}
