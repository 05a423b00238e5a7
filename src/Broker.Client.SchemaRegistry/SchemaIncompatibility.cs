namespace Broker.Client.SchemaRegistry;

/// <summary>One reason why a schema is incompatible.</summary>
/// <param name="Field">The path of the field.</param>
/// <param name="Reason">The cause and the remedy.</param>
/// <param name="Version">The version that it conflicts with, if the registry names one.</param>
public sealed record SchemaIncompatibility(string Field, string Reason, int? Version);
