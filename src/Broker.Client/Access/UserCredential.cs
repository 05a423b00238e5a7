namespace Broker.Client.Access;

/// <summary>A stored SCRAM credential, without its keys.</summary>
public sealed record UserCredential(string User, string Mechanism, int Iterations);
