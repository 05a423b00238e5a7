namespace Broker.Protocol.Admin;

/// <summary>Changes the configs of a queue's share group and the policies of its topic, and keeps all others.</summary>
/// <param name="Configs">Null resets one. <see cref="QueuePolicies.IsTopicConfig"/> selects those of the topic.</param>
/// <param name="ResetsOverflow">False from a client of 1.4.0, which sends the overflow <c>reject</c> as null.</param>
internal sealed record ConfigureQueueRequest(
    string Name, IReadOnlyDictionary<string, string?> Configs, bool ResetsOverflow = false);
