namespace Broker.Chaos.Harness.Failovers;

/// <summary>One outage as one client saw it.</summary>
internal sealed record Sample(string Missed, string Fault, string Client, TimeSpan Gap);
