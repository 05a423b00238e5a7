using Broker.Metadata;
using Broker.Server.Controller.Messages;

namespace Broker.Server.Controller;

/// <summary>
/// The result of a controller request: the records to commit, if any, and the reply to send once they are committed.
/// </summary>
internal readonly record struct Decision(IReadOnlyList<MetadataRecord> Records, ControllerReply Reply)
{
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
            (IReadOnlyList<MetadataRecord> records, ControllerReply reply) = decide(image, step);
            if (reply.Status != ControllerStatus.Done || reply.Topics.Any(topic => topic.Refusal is not null))
                return new Decision([], reply);
            all = new([.. all.Records, .. records], reply with { Topics = [.. all.Reply.Topics, .. reply.Topics] });
            image = image.Apply(records, image.Index + 1);
        }

        return all;
    }
}
