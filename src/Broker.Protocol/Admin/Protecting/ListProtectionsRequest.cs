namespace Broker.Protocol.Admin.Protecting;

/// <summary>Requests the protections that the caller may describe.</summary>
internal sealed record ListProtectionsRequest;
