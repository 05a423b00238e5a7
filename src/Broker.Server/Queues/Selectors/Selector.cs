namespace Broker.Server.Queues.Selectors;

/// <summary>Computes a bool, long, double or string from the values of the identifiers. Null is unknown.</summary>
internal delegate object? Expression(object?[] values);

/// <summary>A JMS message selector (Jakarta Messaging 3.1, section 3.8). Immutable.</summary>
internal sealed class Selector(string text, Expression root, Dictionary<string, int> identifiers)
{
    public string Text => text;

    /// <summary>The position of each identifier's value.</summary>
    public Dictionary<string, int> Identifiers => identifiers;

    /// <summary>The correlation id that every matching record has, or null.</summary>
    public string? CorrelationId { get; init; }

    /// <exception cref="FormatException">The selector is invalid or exceeds a limit.</exception>
    public static Selector Parse(string text) => new SelectorParser(text).Parse();

    public bool IsTrueFor(object?[] values) => root(values) is true;
}
