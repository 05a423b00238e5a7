namespace Broker.Server.Configuration;

/// <summary>What a debug bundle takes from a configuration, which may be invalid.</summary>
/// <param name="Text">The valid settings and the errors, without secrets.</param>
/// <param name="DataDirectory">Null if it is not set.</param>
internal sealed record ConfigSummary(string Text, string? DataDirectory, SecretFilter Secrets);
