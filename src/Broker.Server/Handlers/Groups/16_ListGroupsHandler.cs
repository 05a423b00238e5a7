using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Groups;
using Broker.Server.Handlers.Dispatch;
using Answers = Broker.Server.Handlers.Dispatch.Exchange<
    Broker.Protocol.Messages.ListGroupsRequest, Broker.Protocol.Messages.ListGroupsResponse>;

namespace Broker.Server.Handlers.Groups;

/// <summary>ListGroups, versions 0 to 5: the groups that this broker coordinates.</summary>
internal sealed class ListGroupsHandler(HandlerServices services)
    : MessageHandler<ListGroupsRequest, ListGroupsResponse>(ApiKey.ListGroups, services)
{
    protected override ValueTask<bool> AnswerAsync(Answers exchange, RequestContext context)
    {
        (ListGroupsRequest request, ListGroupsResponse response) = (exchange.Request, exchange.Response);
        foreach (GroupCoordinator coordinator in Services.Groups.All())
        {
            (ErrorCode error, IReadOnlyList<ListedGroup>? groups) = coordinator.Look(known => known.List());

            // One that does not lead has none to tell of; another broker does.
            if (error is not (ErrorCode.None or ErrorCode.NotCoordinator))
                response.ErrorCode = error;
            foreach (ListedGroup group in (groups ?? []).Where(group => IsWanted(request, group)))
            {
                ListGroupsResponse.ListedGroup entry = response.Groups.Add();
                (entry.GroupId, entry.ProtocolType) = (group.Id, group.ProtocolType);
                (entry.GroupState, entry.GroupType) = (group.State, group.Type);
            }
        }

        return ValueTask.FromResult(true);
    }

    private static bool IsWanted(ListGroupsRequest request, ListedGroup group) =>
        IsAmong(request.StatesFilter, group.State) && IsAmong(request.TypesFilter, group.Type);

    private static bool IsAmong(List<string> wanted, string found) =>
        wanted.Count == 0 || wanted.Exists(each => each.Trim().Equals(found, StringComparison.OrdinalIgnoreCase));
}
