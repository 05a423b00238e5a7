using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups;
using Broker.Server.Groups.Share;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ListGroupsRequest, Broker.Protocol.Messages.ListGroupsResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>ListGroups, versions 0 to 5: the groups that this broker coordinates.</summary>
internal sealed class ListGroupsHandler(GroupService groups)
    : MessageHandler<ListGroupsRequest, ListGroupsResponse>(ApiKey.ListGroups)
{
    protected override ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        (ListGroupsRequest request, ListGroupsResponse response) = (exchange.Request, exchange.Response);
        bool onlyShares = request.TypesFilter is [_] && IsAmong(request.TypesFilter, ShareGroup.Type);
        (response.ErrorCode, List<ListedGroup> visible) = groups.List(context.Call, onlyShares);
        foreach (ListedGroup group in visible.Where(group => IsWanted(request, group)))
        {
            ListGroupsResponse.ListedGroup entry = response.Groups.Add();
            (entry.GroupId, entry.ProtocolType, entry.GroupState, entry.GroupType) = group;
        }

        return ValueTask.FromResult(true);
    }

    private static bool IsWanted(ListGroupsRequest request, ListedGroup group) =>
        IsAmong(request.StatesFilter, group.State) && IsAmong(request.TypesFilter, group.Type);

    private static bool IsAmong(List<string> wanted, string found) =>
        wanted.Count == 0 || wanted.Exists(each => each.Trim().Equals(found, StringComparison.OrdinalIgnoreCase));
}
