namespace Broker.Client.Hosting;

/// <summary>Finds handler classes that would split the records of a topic between them. Used during startup.</summary>
internal sealed class HandlerClaims
{
    private readonly Dictionary<(string Group, string Topic, string? Selector), string> _owners = [];

    public bool AllowsCompetition { get; set; }

    /// <param name="group">The effective group id.</param>
    /// <param name="selector">Queue handlers with different selectors split the records on purpose.</param>
    public void Add(string handler, string group, IEnumerable<string> topics, string? selector = null)
    {
        foreach (string topic in topics)
        {
            var key = (group, topic, selector);
            if (_owners.TryAdd(key, handler) || _owners[key] == handler || AllowsCompetition)
                continue;
            throw new InvalidOperationException(
                $"{_owners[key]} and {handler} both read topic '{topic}' in group '{group}', so each would get only "
                + "some of its records. Give each handler its own group, or call "
                + $"{nameof(BrokerBuilder.AllowCompetingHandlers)}() if either may process any record.");
        }
    }
}
