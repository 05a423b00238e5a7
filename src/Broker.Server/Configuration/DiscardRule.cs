using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>How the values of a setting that can discard data compare.</summary>
/// <param name="KeepingMore">Returns a value that keeps all that either argument keeps, in either order.</param>
/// <param name="Loss">Describes what a change from the first value to the second discards; null for nothing.</param>
internal sealed record DiscardRule(Func<string, string, string> KeepingMore, Func<string?, string?, string?> Loss)
{
    /// <summary>The interval of compaction, where all values but 0 keep the same.</summary>
    public static readonly DiscardRule OffAtZero = Ranked(text => text == "0" ? 1 : 0, "logs are compacted") with
    {
        Show = text => text == "0" ? text : "above 0",
    };

    /// <summary>A canonical value as messages show it.</summary>
    public Func<string, string> Show { get; private init; } = text => text;

    /// <summary>Returns the cluster's value from the committed one and the one that the brokers request.</summary>
    public Func<string, string, string> Raise { get; private init; } = KeepingMore;

    /// <summary>A larger value keeps more, and a negative one means no limit.</summary>
    public static DiscardRule Limit(string loss) => Ranked(text => DataLoss.Limit(text), loss);

    /// <summary>A limit that is the default of a topic or group config, and discards what that config does.</summary>
    public static DiscardRule LimitOf(string config) => new(Higher(text => DataLoss.Limit(text)), LossOf(config));

    /// <summary>A list of cleanup policies, each of which discards.</summary>
    public static DiscardRule PoliciesOf(string config) => new(
        (one, other) => SettingRole.SetOf(ConfigValues.Items(one).Intersect(ConfigValues.Items(other))),
        LossOf(config))
    {
        // Files with the default must not end a cluster's compaction, as those of a standby site would.
        Raise = (committed, requested) => (committed, requested) is ("compact", "delete") ? committed
            : SettingRole.SetOf(ConfigValues.Items(committed).Intersect(ConfigValues.Items(requested))),
    };

    /// <summary>A count, where -1 means 0 or <paramref name="automatic"/>, depending on the cluster.</summary>
    public static DiscardRule Count(int automatic, string loss)
    {
        return new(Higher(AtMost), (before, after) => AtLeast(after) < AtMost(before) ? loss : null);

        long AtMost(string? text) => text == "-1" ? automatic : DataLoss.Limit(text);
        static long AtLeast(string? text) => text == "-1" ? 0 : DataLoss.Limit(text);
    }

    public static DiscardRule IfTrue(string loss) => Ranked(text => -RankOfFlag(text), loss);

    public static DiscardRule IfFalse(string loss) => Ranked(RankOfFlag, loss);

    // "auto" may mean either.
    private static long RankOfFlag(string? text) => !bool.TryParse(text, out bool isOn) ? 0 : isOn ? 1 : -1;

    private static DiscardRule Ranked(Func<string?, long> kept, string loss) =>
        new(Higher(kept), (before, after) => kept(after) < kept(before) ? loss : null);

    private static Func<string, string, string> Higher(Func<string?, long> kept) => (one, other) =>
        (kept(one) == kept(other) ? string.CompareOrdinal(one, other) > 0 : kept(one) > kept(other)) ? one : other;

    private static Func<string?, string?, string?> LossOf(string config) => (before, after) =>
        DataLoss.OfConfig(config, key => key == config ? before : null, key => key == config ? after : null);
}
