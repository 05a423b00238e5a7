using System.Text.Json.Serialization;
using Broker.Model;

namespace Broker.Server.Health;

/// <summary>The numbers are part of the peer protocol.</summary>
internal enum Severity
{
    /// <summary>A loss, an exposure or a stall. The cluster is not healthy, but a broker may be restarted.</summary>
    Warning = 0,

    /// <summary>The broker does not serve as it should, so no other one may be stopped.</summary>
    Failure = 1,

    /// <summary>Needs attention, but nothing is lost, exposed or stalled. The cluster stays healthy.</summary>
    Note = 2,
}

/// <summary>A condition as its broker reports it. A caller gets only the result of <see cref="For"/>.</summary>
/// <param name="Kind">A stable snake_case name, used as a JSON value, a metric label and in the runbooks.</param>
/// <param name="Severity">Whether the cluster still counts as healthy.</param>
/// <param name="Message">The cause and the remedy.</param>
internal sealed record HealthCondition(string Kind, Severity Severity, string Message)
{
    public const int MaxNamed = 10;

    private const string Hidden = "a name that you may not describe";

    /// <summary>The first resources. Null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Affected>? Resources { get; init; }

    /// <summary>The number of further resources.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Omitted { get; init; }

    /// <summary>Names the first resources that a caller may describe, and only counts the others.</summary>
    public (string Text, AffectedResource[] Resources) For(Func<Affected, bool> canSee)
    {
        ILookup<bool, Affected> byVisibility = (Resources ?? []).ToLookup(canSee);
        HashSet<string> secrets = [.. byVisibility[false].Where(each => each.IsMentioned).Select(each => each.Name)];
        string text = Affected.TopicMention.Replace(
            Message, mention => secrets.Contains(mention.Groups["name"].Value) ? Hidden : mention.Value);

        Affected[] named = [.. byVisibility[true].Where(each => each.Type != Affected.Unknown).Take(MaxNamed)];
        List<string> names = [.. named.Where(each => !each.IsMentioned).Select(each => $"{each}")];
        if (byVisibility[false].Count(each => !each.IsMentioned) is > 0 and int hidden)
            names.Add($"{hidden} that you may not describe");
        if (Omitted + byVisibility[true].Skip(MaxNamed).Count(each => !each.IsMentioned) is > 0 and int more)
            names.Add($"{more} more");
        return (
            names is [] ? text : $"{text.TrimEnd('.', ' ')}. Affected: {string.Join(", ", names)}",
            [.. named.Select(each => each.ToResource()).Distinct()]);
    }
}
