using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller.Messages;

namespace Broker.Server.Controller;

/// <summary>
/// The result of a controller request: the records to commit, if any, and the reply to send once they are committed.
/// </summary>
internal readonly record struct Decision(IReadOnlyList<MetadataRecord> Records, ControllerReply Reply)
{
    /// <summary>The records are reviewed, but not committed.</summary>
    public bool IsValidation { get; init; }

    /// <summary>The records of each topic in the reply, if topics are refused one by one; otherwise default.</summary>
    public ImmutableArray<IReadOnlyList<MetadataRecord>> Parts { get; init; }

    public static Decision Of(Plan plan, ControllerReply reply) => new(
        plan.Records,
        plan.Refusal is null ? reply : new ControllerReply(ControllerStatus.Refused) { Refusal = plan.Refusal });

    /// <summary>Decides each step on the image that the earlier ones produce. One refusal refuses all.</summary>
    public static Decision OfAll(
        ClusterImage image,
        IEnumerable<ControllerRequest> steps,
        Func<ClusterImage, ControllerRequest, Decision> decide)
    {
        var all = new Decision([], new ControllerReply(ControllerStatus.Done));
        foreach (ControllerRequest step in steps)
        {
            Decision next = decide(image, step);
            (IReadOnlyList<MetadataRecord> records, ControllerReply reply) =
                (next.IsValidation ? [] : next.Records, next.Reply);
            if (reply.Status != ControllerStatus.Done || reply.Topics.Any(topic => topic.Refusal is not null))
                return new Decision([], reply);
            all = new([.. all.Records, .. records], reply with { Topics = [.. all.Reply.Topics, .. reply.Topics] });
            image = image.Apply(records, image.Index + 1);
        }

        return all;
    }

    /// <summary>What remains to be committed after a review of the records.</summary>
    public Decision Reviewed(ClusterImage image, RecordReview review)
    {
        Decision decision = Records.Count == 0 || review(image, Records) is not { } refusal ? this
            : Parts.IsDefault ? Of(refusal, Reply)
            : ReviewParts(image, review);
        return IsValidation
            ? new([], decision.Reply with { Wait = PeerWait.None })
            : decision with { Reply = decision.Reply with { Wait = PeerWaits.After(image, decision) } };
    }

    private Decision ReviewParts(ClusterImage image, RecordReview review)
    {
        (List<MetadataRecord> records, TopicAnswer[] answers) = ([], [.. Reply.Topics]);
        foreach ((int index, IReadOnlyList<MetadataRecord> part) in Parts.Index())
        {
            if (review(image, part) is { } refusal)
            {
                answers[index] = new(ControllerFault.Refused, refusal, answers[index].Name, TopicId.Empty, 0, 0);
                continue;
            }

            records.AddRange(part);
            image = image.Apply(part, image.Index + 1);
        }

        return new(records, Reply with { Topics = [.. answers] });
    }
}

/// <summary>Refuses records that would make a protected resource lose data.</summary>
internal delegate Refusal? RecordReview(ClusterImage image, IReadOnlyList<MetadataRecord> records);
