namespace Broker.Testing.Tests.Frameworks;

public sealed record OrderPlaced(int Number);
