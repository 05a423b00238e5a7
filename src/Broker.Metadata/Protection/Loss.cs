using Broker.Metadata.Exchanges;

namespace Broker.Metadata;

/// <summary>Data that a change discards.</summary>
/// <param name="Config">The topic or group config of the rule that discards it; null if no rule does.</param>
internal sealed record Loss(string Description, string? Config = null)
{
    private const int MaxLines = 10;
    private const string Hidden = "queue(s) or exchange(s) that you may not describe are dropped";

    /// <summary>Thousands of changes in one plan may each affect thousands of queues.</summary>
    private const int MaxCounted = 1000;

    /// <summary>The declared queue, exchange or policy that loses it; null for any other resource.</summary>
    public TopologyRecord? Resource { get; init; }

    /// <summary>A further queue or topic that the description names.</summary>
    public QueueDeclaration? Target { get; init; }

    /// <summary>The topic or queue itself is deleted.</summary>
    public bool IsDeletion { get; init; }

    /// <summary>A changed route causes it. The description then names the resource.</summary>
    public bool IsOfRoute { get; init; }

    /// <summary>
    /// Messages are sent to an exchange that does not exist. They were dropped before too, or there were none.
    /// </summary>
    public bool IsOfMissingExchange { get; init; }

    /// <summary>The error of the protection that forbids it; null if none does.</summary>
    public Refusal? Refusal { get; init; }

    /// <summary>One line for each of the first resources, and one that counts the others.</summary>
    /// <param name="isVisible">A resource that the caller may not describe is only counted.</param>
    public static IEnumerable<string> Summarize(IEnumerable<Loss> losses, Func<TopologyRecord, bool> isVisible)
    {
        (int lines, int others) = (0, 0);
        Loss[] first = [.. losses.Take(MaxCounted)];
        foreach (var same in first.GroupBy(each => $"{each.Resource}"))
        {
            string[] shown = lines == MaxLines || (same.First().Resource is { } resource && !isVisible(resource))
                ? []
                : [.. same.Where(at => at.Target is null || isVisible(at.Target)).Select(at => at.Description)];
            if (shown is [])
            {
                others++;
                continue;
            }

            lines++;
            string text = string.Join(", and ", shown.Distinct().Take(MaxLines));
            yield return same.Key == "" || same.First().IsOfRoute ? text : $"{same.Key}: {text}";
        }

        string count = first.Length == MaxCounted ? $"at least {others}" : $"{others}";
        if (others > 0)
            yield return lines > 0 ? $"and {count} more queue(s) or exchange(s)" : $"messages of {count} {Hidden}";
    }
}
