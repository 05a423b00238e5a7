namespace Broker.Client.Hosting;

/// <summary>Finds handler classes that would split the records of a topic between them. Used during startup.</summary>
internal sealed class HandlerClaims
{
    private readonly List<(string Handler, string Group, string Topic, string? Selector)> _claims = [];

    public bool AllowsCompetition { get; set; }

    /// <param name="group">The effective group id.</param>
    /// <param name="selector">Queue handlers with different selectors split the records on purpose.</param>
    public void Add(string handler, string group, IEnumerable<string> topics, string? selector = null)
    {
        selector = string.IsNullOrWhiteSpace(selector) ? null : selector;
        foreach (string topic in topics)
        {
            string? other = _claims.Find(each => each.Handler != handler && each.Group == group && each.Topic == topic
                && (selector is null || each.Selector is null || each.Selector == selector)).Handler;
            _claims.Add((handler, group, topic, selector));
            if (other is null || AllowsCompetition)
                continue;
            throw new InvalidOperationException(
                $"{other} and {handler} both read topic '{topic}' in group '{group}', so each would get only "
                + "some of its records. Give each handler its own group, or call "
                + $"{nameof(BrokerBuilder.AllowCompetingHandlers)}() if either may process any record.");
        }
    }
}
