using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Server.Admin;
using Broker.Server.Controller;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>Lists the share groups and the queues of both stores, for every protocol and tool. Thread-safe.</summary>
internal sealed class QueueCatalog(
    IClusterView cluster, QueueNames names, GroupAdmin groups, QueueRowCounter counter, Authorizer authorizer)
{
    private const int MaxLimit = 1000;

    /// <summary>A page is counted in at most this many steps, each of which may use up its timeout.</summary>
    private const int Steps = 8;

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1);

    public QueueRowCounter Counter => counter;

    public async Task<QueuePage> PageAsync(CallContext call, ListQueuesRequest request)
    {
        if (request.Limit is < 1 or > MaxLimit)
            throw new AdminException(ErrorCode.InvalidRequest, $"The limit is {request.Limit}; use 1 to {MaxLimit}.");
        if (request.After is null)
            await cluster.BarrierAsync(CatchUpTimeout, call.Cancellation);
        (QueueRow[] all, BrokerId[] unavailable) = request.Id is { } id && await FindTransientAsync(call, id) is { } one
            ? ([one], [])
            : await ListAsync(call);
        QueueRow[] rest =
        [
            .. from row in all
               where (request.Id ?? row.Id) == row.Id && string.CompareOrdinal(row.Id, request.After) > 0
               select row,
        ];
        QueueRow[] page = [.. rest.OrderBy(each => each.Id, StringComparer.Ordinal).Take(request.Limit)];
        await counter.ReadAllAsync(call with { Timeout = call.Timeout / Steps }, page, findsOldest: true);
        ILookup<bool, QueueRow> isDescribed =
            page.Where(each => !each.IsDeleted).ToLookup(each => each is { Topics: not null, Members: not null });
        return new(
            [.. isDescribed[true].Select(each => each.ToSummary())],
            [
                .. unavailable.Select(broker => $"groups of broker {broker} may be missing: it did not respond"),
                .. from row in isDescribed[false]
                   select $"share group '{row.Id}' can't be described: " + (row.IsDescribable
                       ? "its coordinator did not respond, or its members read a topic that this user may not describe"
                       : $"{call.Principal} lacks Describe on {Resource.Group(row.Id)}"),
            ],
            rest.Length > page.Length ? page[^1].Id : null);
    }

    /// <returns>The rows without their counts, and the live brokers whose groups are missing.</returns>
    public async Task<(QueueRow[] Rows, BrokerId[] Unavailable)> ListAsync(CallContext call)
    {
        (CoordinatedGroup[] listed, BrokerId[] unavailable) = await groups.ListAsync(call, "share");
        ClusterImage image = cluster.Image;
        QueueRow[] shares = [.. listed.Where(each => each.IsShare).Select(RowOf)];
        HashSet<string> taken = [.. shares.Select(each => each.Id)];
        IEnumerable<QueueRow> transients =
            from queue in names.Transients(call)
            let isTaken = taken.Contains(queue.Name) || names.IsNameTaken(call, queue)
            select TransientRow(call, queue, isTaken ? queue.ExactId : queue.Name);
        return ([.. shares, .. transients], unavailable);

        QueueRow RowOf(CoordinatedGroup group)
        {
            QueueImage queue = image.GroupOf(group.Id);
            return new(queue, names.NameOf(call, queue, group.Id), group)
            {
                IsDescribable = authorizer.Allows(call, AclOperation.Describe, Resource.Group(group.Id)),
            };
        }
    }

    /// <summary>The row without its counts. Null unless the name resolves to a transient queue.</summary>
    public async Task<QueueRow?> FindTransientAsync(CallContext call, string name) =>
        await names.ResolveAsync(call, new(name)) is { Owner: not null } queue ? TransientRow(call, queue, name) : null;

    private QueueRow TransientRow(in CallContext call, QueueImage queue, string id) =>
        new(queue, names.NameOf(call, queue, id), new(id, "share", "Empty", "share", queue.Owner!.Value))
        {
            IsDescribable = true,
            Topics = [],
            Members = 0,
        };
}
