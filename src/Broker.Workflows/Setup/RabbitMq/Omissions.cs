using Broker.Metadata.Exchanges;

namespace Broker.Workflows.Setup.RabbitMq;

/// <summary>
/// What a definitions file has, but its translation does not. It is a loss if a message that RabbitMQ would keep or
/// deliver could vanish without an error for its publisher.
/// </summary>
internal sealed class Omissions
{
    private readonly HashSet<(int Line, string Text, Loss? Loss)> _all = [];

    public void Clear() => _all.Clear();

    public void Add(int line, string text) => _all.Add((line, $"not imported: {text}", null));

    /// <summary>For something that is imported, but not exactly.</summary>
    public void AddRemark(int line, string text) => _all.Add((line, text, null));

    /// <param name="kind">A plan without this kind has no such loss.</param>
    /// <param name="name">Of the virtual host, or of the resource in the entry's virtual host.</param>
    /// <param name="section">Its key in the file.</param>
    public void AddLoss(Definition entry, string name, ResourceKind kind, string section, string text)
    {
        (string host, string local) = kind == ResourceKinds.Hosts ? (name, "") : (entry.Host, name);
        Loss loss = new($"rabbitmq/{section}", kind, TopologyNames.PrefixOf(host) + local);
        _all.Add((entry.Line, $"not imported: {text}", loss));
    }

    /// <summary>Each with the name that accepts its loss, or null if it loses nothing within the scope.</summary>
    public IEnumerable<(int Line, string Text, string? LossName)> In(SetupScope scope) =>
        from each in _all
        orderby each.Line
        let counts = each.Loss is { } loss && scope.Kinds.Contains(loss.Kind) && scope.Includes(loss.ScopeName)
        select (each.Line, each.Text, counts ? each.Loss!.Name : null);

    private sealed record Loss(string Name, ResourceKind Kind, string ScopeName);
}
