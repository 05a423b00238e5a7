namespace Broker.Tiering.Stores;

/// <summary>Faults of remote storage, for tests. They may be changed at any time. Rates are 0 to 1.</summary>
internal sealed class StoreFaults
{
    /// <summary>Added to every call: half before it takes effect, half after.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>The most that is added to <see cref="Latency"/> at random.</summary>
    internal TimeSpan Jitter { get; set; }

    /// <summary>The share of calls that fail without an effect.</summary>
    internal double ErrorRate { get; set; }

    /// <summary>The share of calls that take effect and then report a failure.</summary>
    public double LostResponseRate { get; set; }

    /// <summary>The share of writes that report a failure and take effect up to two seconds later.</summary>
    internal double LateWriteRate { get; set; }

    /// <summary>The share of calls that never respond.</summary>
    internal double HangRate { get; set; }

    /// <summary>A creation replaces an existing object.</summary>
    internal bool IgnoresConditions { get; set; }

    /// <summary>Every call fails.</summary>
    public bool IsDown { get; set; }

    /// <summary>Every call waits until this is false again.</summary>
    public bool IsHung { get; set; }

    internal void Clear()
    {
        Latency = Jitter = TimeSpan.Zero;
        ErrorRate = LostResponseRate = LateWriteRate = HangRate = 0;
        IsDown = IsHung = IgnoresConditions = false;
    }
}
