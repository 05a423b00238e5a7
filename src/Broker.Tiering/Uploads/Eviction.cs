using Broker.Metadata;

namespace Broker.Tiering.Uploads;

internal enum DiskPressure
{
    None,

    /// <summary>Logs have taken most of the space that records may use.</summary>
    High,

    /// <summary>The broker refuses records.</summary>
    Full,
}

/// <summary>Decides how much of a tiered partition a replica keeps on its disk.</summary>
internal static class Eviction
{
    /// <summary>The pressure is high once less than this fraction of the logs' size is free.</summary>
    private const int FreeShare = 4;

    /// <summary>On a small disk that fraction fills faster than it is evicted, so up to half is kept free.</summary>
    private const long MinFreeBytes = 4L << 30;

    /// <param name="freeBytes">What records may still take; 0 while they are refused.</param>
    public static DiskPressure PressureOf(long freeBytes, long logBytes) =>
        freeBytes == 0 ? DiskPressure.Full
        : freeBytes < Math.Max(logBytes / FreeShare, Math.Min(logBytes, MinFreeBytes)) ? DiskPressure.High
        : DiskPressure.None;

    /// <summary>The local limits, each -1 for none: the time before which segments go, and the size to keep.</summary>
    public static (long OlderThan, long MaxBytes) LimitsOf(
        TopicSettings settings, DiskPressure pressure, long size, long now)
    {
        long ms = settings.LocalRetentionMs < -1 ? settings.RetentionMs : settings.LocalRetentionMs;
        long bytes = settings.LocalRetentionBytes < -1 ? settings.RetentionBytes : settings.LocalRetentionBytes;
        if (pressure != DiskPressure.None)
            bytes = Math.Min(bytes < 0 ? long.MaxValue : bytes, pressure == DiskPressure.Full ? 0 : size / 2);
        return (ms < 0 ? -1 : now - ms, Math.Max(bytes, -1));
    }
}
