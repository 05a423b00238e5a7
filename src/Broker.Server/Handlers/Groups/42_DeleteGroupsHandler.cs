using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.DeleteGroupsRequest, Broker.Protocol.Messages.DeleteGroupsResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>DeleteGroups, versions 0 to 3. Deletes empty groups, and responds when their records are deleted.</summary>
internal sealed class DeleteGroupsHandler(GroupService groups)
    : MessageHandler<DeleteGroupsRequest, DeleteGroupsResponse>(ApiKey.DeleteGroups)
{
    protected override async ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        foreach (string group in exchange.Request.GroupsNames.Distinct())
        {
            DeleteGroupsResponse.DeletableGroupResult result = exchange.Response.Results.Add();
            result.GroupId = group;
            result.ErrorCode = await groups.DeleteAsync(context.Call, group);
            result.ErrorMessage = result.ErrorCode == ErrorCode.None ? null : ErrorText.MessageFor(result.ErrorCode);
        }

        return true;
    }
}
