namespace Broker.Protocol.Admin.Exchanges;

/// <summary>What a change does to one policy, and to the queues and exchanges that get or lose it.</summary>
/// <param name="Existed">Whether it existed before. After a retry, this may be the result of the first attempt.</param>
/// <param name="Changed">False if there was nothing to do.</param>
/// <param name="Discards">What up to ten of those discard as a result. A last entry counts the others.</param>
public sealed record PolicyEffect(
    PolicyName Policy, bool Existed, bool Changed, int Queues, int Exchanges, IReadOnlyList<string> Discards);
