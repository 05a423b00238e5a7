namespace Broker.Protocol.Admin.Health;

/// <summary>One broker's part of a debug bundle, without secrets. The texts are for people, and may change.</summary>
internal sealed class DiagnosticsResponse
{
    /// <summary>The build, runtime, host and feature level.</summary>
    public required string Version { get; init; }

    /// <summary>When the broker started, by its own clock.</summary>
    public required DateTimeOffset StartedAt { get; init; }

    /// <summary>The health conditions that hold on this broker.</summary>
    public required string Conditions { get; init; }

    /// <summary>The settings that are not left at their defaults.</summary>
    public required string Configs { get; init; }

    /// <summary>A line for each series, except those of topics and groups that the caller may not describe.</summary>
    public required string Metrics { get; init; }

    /// <summary>The texts, by file name.</summary>
    public required IReadOnlyDictionary<string, string> CrashReports { get; init; }

    /// <summary>Null from a broker of release 1.4.0.</summary>
    public StartReport? NextStart { get; init; }
}
