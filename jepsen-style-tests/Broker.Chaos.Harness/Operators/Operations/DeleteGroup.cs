using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Deletes a share group or the position of its redrives. Messages may repeat, but none is lost.</summary>
internal sealed class DeleteGroup() : OperatorAction("delete-group", weight: 2)
{
    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Queue()} {draw.Maybe(0.4, "redrive")}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        string group = step.Has("redrive") ? step.Name + ".redrive" : step.Name;
        return await DeleteAsync(context.Calls, group) ? Effect.Any : null;
    }

    /// <summary>Returns whether the group existed.</summary>
    public static async Task<bool> DeleteAsync(OperatorCalls calls, string group)
    {
        DeleteGroupsRequest request = new() { GroupsNames = { group } };
        ErrorCode code = (await calls.ToCoordinatorAsync(group, request, 2)).Results[0].ErrorCode;
        if (code != ErrorCode.GroupIdNotFound)
            OperatorCalls.Check(code);
        return code == ErrorCode.None;
    }
}
