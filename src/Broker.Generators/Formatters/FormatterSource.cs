namespace Broker.Generators.Formatters;

/// <param name="Declaration">The formatter class of one type.</param>
/// <param name="Instances">Expressions that create it and its members' formatters, one per line.</param>
internal sealed record FormatterSource(string Declaration, string Instances);
