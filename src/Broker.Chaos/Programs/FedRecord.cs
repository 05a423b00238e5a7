namespace Broker.Chaos.Programs;

/// <summary>What happened to one numbered record. Times are on the history's clock.</summary>
internal sealed class FedRecord(long id, int partition, long sentAt, bool isWarmUp)
{
    public long Id => id;

    public int Partition => partition;

    public long SentAt => sentAt;

    /// <summary>Sent before the program was known to be reading, so its delay includes the program's start.</summary>
    public bool IsWarmUp => isWarmUp;

    /// <summary>Whether it needs no result, such as a row that existed before the run.</summary>
    public bool IsOptional { get; init; }

    /// <summary>The id that the program gave the record, if it created it.</summary>
    public string? Name { get; init; }

    /// <summary>When it was first seen in a dead-letter topic, or null.</summary>
    public long? DeadLetteredAt { get; set; }

    public bool IsDeadLettered => DeadLetteredAt is not null;

    /// <summary>The program rejected it, or it was dead-lettered again after the run had redriven it.</summary>
    public bool IsRefused { get; set; }

    public bool IsRedriven { get; set; }

    public bool IsAcknowledged { get; set; }

    public int Copies { get; set; }

    public long FirstSeenAt { get; set; }

    public long SecondSeenAt { get; set; }

    /// <summary>A failover has lost the input record, or a result.</summary>
    public bool IsLostWithSite { get; set; }

    /// <summary>The results that a failover has lost. <see cref="Copies"/> may include them.</summary>
    public int LostCopies { get; set; }

    public bool IsMissing => IsAcknowledged && !IsOptional && !IsDeadLettered && !IsLostWithSite && Copies == 0;
}
