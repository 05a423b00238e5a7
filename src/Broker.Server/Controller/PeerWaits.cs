using Broker.Metadata;
using Broker.Server.Controller.Messages;

namespace Broker.Server.Controller;

/// <summary>Derives from the subjects of a decision's review how long its request waits for other brokers.</summary>
internal static class PeerWaits
{
    public static PeerWait After(ClusterImage image, Decision decision)
    {
        // A request that finds its change already made may be the retry of one that changed rules.
        if (decision.Records is not [_, ..] records)
        {
            bool isRefused = decision.Reply.Topics is [_, ..] topics && topics.All(each => each.Refusal is not null);
            return isRefused ? PeerWait.None : PeerWait.Leases;
        }

        HashSet<string> created = [.. records.OfType<TopicCreated>().Select(each => each.Name)];
        HashSet<string?> deleted = [.. records.OfType<TopicDeleted>().Select(at => image.FindTopic(at.Topic)?.Name)];
        return records.SelectMany(record => ReviewSubject.Of(record, image)).Select(subject => subject.Kind switch
        {
            // No broker has older rules for a new topic or queue.
            SubjectKind.Name => deleted.Contains(subject.Name) ? PeerWait.Connected
                : created.Contains(subject.Name) ? PeerWait.None
                : PeerWait.Leases,
            SubjectKind.Defaults or SubjectKind.Policy or SubjectKind.OperatorPolicy or SubjectKind.Safeguards =>
                PeerWait.Leases,
            SubjectKind.Admission => PeerWait.Connected,

            // Declarations wait in the topology log, because a repeated one must wait too although it sends nothing.
            SubjectKind.TransientQueue or SubjectKind.Alternate or SubjectKind.Exchange or SubjectKind.NamedQueue =>
                PeerWait.None,
        }).Append(PeerWait.None).Min();
    }
}
