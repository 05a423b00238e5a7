namespace Broker.Client.SchemaRegistry;

/// <summary>Names one version of a subject.</summary>
public sealed record SubjectVersion(string Subject, int Version);
