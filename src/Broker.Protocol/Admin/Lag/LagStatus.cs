using System.ComponentModel;

namespace Broker.Protocol.Admin.Lag;

/// <summary>Whether a consumer group or a queue keeps up with its topics.</summary>
internal sealed record LagStatus(
    [property: Description("The age of the oldest unprocessed record; 0 without one. Null until it is known.")]
    long? AgeMs,
    [property: Description(
        "caught_up, steady, catching_up, falling_behind, stopped or stalled. Null until it has been observed.")]
    string? Trend,
    [property: Description(
        "The time until retention may delete an unprocessed record, if the group stops now. Null without such a risk.")]
    long? RetentionLeftMs = null,
    [property: Description("The offsets that were deleted before the group had processed them.")]
    long Skipped = 0)
{
    public const string CaughtUp = "caught_up";
    public const string Steady = "steady";
    public const string CatchingUp = "catching_up";
    public const string FallingBehind = "falling_behind";

    /// <summary>Records wait, and the group has no consumers.</summary>
    public const string Stopped = "stopped";

    /// <summary>Records wait, and the group's consumers make no progress.</summary>
    public const string Stalled = "stalled";

    private static readonly string?[] BestFirst = [CaughtUp, Steady, null, CatchingUp, Stopped, FallingBehind, Stalled];

    public static LagStatus None { get; } = new(0, CaughtUp);

    /// <summary>The worst of each figure, for a group's several topics or leaders. Null if either is.</summary>
    public static LagStatus? Combine(LagStatus? left, LagStatus? right) => left is null || right is null ? null : new(
        (left.AgeMs, right.AgeMs) is ({ } one, { } other) ? Math.Max(one, other) : null,
        Array.IndexOf(BestFirst, left.Trend) > Array.IndexOf(BestFirst, right.Trend) ? left.Trend : right.Trend,
        left.RetentionLeftMs > right.RetentionLeftMs
            ? right.RetentionLeftMs
            : left.RetentionLeftMs ?? right.RetentionLeftMs,
        left.Skipped + right.Skipped);
}
