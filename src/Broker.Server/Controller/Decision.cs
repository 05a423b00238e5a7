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
}
