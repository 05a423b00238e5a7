using Broker.Server.Groups.Classic;

namespace Broker.Server.Groups.Moving;

/// <summary>The extra state of a classic member in a consumer protocol group.</summary>
/// <param name="SessionTimeout">Chosen by the member, not by the broker.</param>
/// <param name="Protocols">The assignment protocols that the member supports, kept for a downgrade.</param>
internal sealed record ClassicSide(TimeSpan SessionTimeout, IReadOnlyList<MemberProtocol> Protocols)
{
    public bool Equals(ClassicSide? other) =>
        other is not null && SessionTimeout == other.SessionTimeout && Protocols.Count == other.Protocols.Count
        && Protocols.Zip(other.Protocols).All(each => each.First.Name == each.Second.Name
            && each.First.Metadata.Span.SequenceEqual(each.Second.Metadata.Span));

    public override int GetHashCode() => Protocols.Count;
}
