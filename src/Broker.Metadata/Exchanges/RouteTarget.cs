using Broker.Model;

namespace Broker.Metadata.Exchanges;

/// <summary>A queue or topic that gets one copy of a message.</summary>
/// <param name="Topic">Null for a transient queue.</param>
/// <param name="Queue">Null for a plain topic or a native queue.</param>
/// <param name="IsByName">The default exchange selected it, so no binding vouches for the write.</param>
internal readonly record struct RouteTarget(TopicImage? Topic, QueueDeclaration? Queue, bool IsByName)
{
    public TopicId Id => Topic?.Id ?? Queue!.Id;

    public QueueKind Kind => Queue?.Kind ?? QueueImage.KindOfUndeclared(Topic!.Name, Topic);
}
