namespace Broker.Chaos.Network;

/// <summary>What one broker sends to another one. The way back is a link of its own.</summary>
internal readonly record struct Link(int From, int To);
