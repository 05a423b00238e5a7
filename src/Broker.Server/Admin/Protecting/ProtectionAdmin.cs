using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin.Protecting;

/// <summary>Lists, adds and lifts protections. Thread-safe.</summary>
internal sealed class ProtectionAdmin(
    IClusterView cluster, ControllerClient controller, Authorizer authorizer, AuditLog audit)
{
    /// <summary>Protections stay in force without a metadata leader, so a listing then uses this image.</summary>
    private static readonly TimeSpan ListCatchUp = TimeSpan.FromSeconds(2);

    public async Task<ListProtectionsResponse> ListAsync(CallContext call, ListProtectionsRequest request)
    {
        await cluster.BarrierAsync(ListCatchUp, call.Cancellation);
        ClusterImage image = cluster.Image;
        bool seesAll = authorizer.Allows(call, AclOperation.Describe, Resource.Cluster);
        ILookup<ProtectionChanged, string> covered = CoveredIn(image);
        return new(
        [
            .. from each in image.Protections.All
               let topics = covered[each].Where(topic => seesAll || authorizer.CanSeeTopic(call, topic)).ToArray()
               where authorizer.CanSeeProtection(call, each.Name, topics)
               select new ProtectionStatus(new(each.Name, each.IsPrefix), topics.Length),
        ]);
    }

    public Task<ChangeProtectionResponse> AddAsync(CallContext call, ChangeProtectionRequest request) =>
        ChangeAsync(call, request, isProtected: true);

    public Task<ChangeProtectionResponse> RemoveAsync(CallContext call, ChangeProtectionRequest request) =>
        ChangeAsync(call, request, isProtected: false);

    private static ILookup<ProtectionChanged, string> CoveredIn(ClusterImage image) => image.Topics.Keys
        .SelectMany(topic => ProtectedNames.Covering(image, topic), (topic, protection) => (topic, protection))
        .ToLookup(each => each.protection, each => each.topic);

    private async Task<ChangeProtectionResponse> ChangeAsync(
        CallContext call, ChangeProtectionRequest request, bool isProtected)
    {
        (string name, bool isPrefix) = request.Protection;
        bool isAdministrator = authorizer.Allows(call, AclOperation.Alter, Resource.Cluster);
        if (!isAdministrator)
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Alter, Resource.Topic(name)));
        await cluster.CatchUpAsync(call);
        if (!isAdministrator && isPrefix && !authorizer.OwnsPrefix(call, cluster.Image, name))
            AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Alter, Resource.Cluster));

        (ClusterImage image, ProtectionChanged protection) = (cluster.Image, new(name, isPrefix));
        Plan plan = ProtectedNames.Change(image, protection with { IsProtected = isProtected });
        if (plan.Refusal is { } refusal)
            throw new AdminException(refusal);
        bool mayExtend = !isAdministrator && isProtected && plan.Records.Count > 0;
        AdminException.ThrowIfFailed(mayExtend ? DenialOfDeadLetters(call, image, protection) : null);
        if (!request.ValidateOnly)
            await CommitAsync(call, new(name, isPrefix, isProtected));

        // A dead-letter topic may have changed just before the commit. The controller checks later changes.
        if (mayExtend && !request.ValidateOnly && DenialOfDeadLetters(call, cluster.Image, protection) is { } late)
        {
            await CommitAsync(call, new(name, isPrefix, IsProtected: false));
            AdminException.ThrowIfFailed(late);
        }

        ProtectionChanged? other = isProtected
            ? null
            : authorizer.ProtectionsOf(call, image, name).FirstOrDefault(each => each != protection);
        return new(
            plan.Records.Count > 0, ProtectedNames.CoveredBy(image, protection).Count(),
            other is null ? null : new(other.Name, other.IsPrefix));
    }

    /// <summary>A queue's dead-letter topic may belong to another team, and so may one with the default name.</summary>
    private (ErrorCode, string?)? DenialOfDeadLetters(
        CallContext call, ClusterImage image, ProtectionChanged protection) =>
        ProtectedNames.DeadLettersUnder(image, protection)
            .Select(name => authorizer.Denial(call, AclOperation.Alter, Resource.Topic(name), isNameKnown: false))
            .FirstOrDefault(each => each is not null) is var (code, message)
                ? (code, $"A queue's protection also covers its dead-letter topic. {message}")
                : null;

    private async Task CommitAsync(CallContext call, ChangeProtection change)
    {
        ChangeResult result = await controller.ChangeAsync([change], call.Timeout, AuditLog.Uncancelled);
        audit.Changed(
            call, change.IsProtected ? "AddProtection" : "RemoveProtection",
            Resource.Topic(change.IsPrefix ? $"{change.Name}*" : change.Name), result.Code);
        AdminException.ThrowIfFailed(result);
    }
}
