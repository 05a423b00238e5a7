using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Exchanges.Services;

/// <summary>
/// Commits and audits declarations, and makes them visible on all brokers. A broker routes only while its
/// <see cref="ImageLease"/> holds, and a change returns once every other lease covers it or has expired. Thread-safe.
/// </summary>
internal sealed class TopologyLog(
    IClusterView cluster, ControllerClient controller, MetadataWatch watch, ImageLease lease, ReviewContext reviews,
    Authorizer authorizer, AuditLog audit, TimeProvider time)
{
    private static readonly TimeSpan BarrierTimeout = TimeSpan.FromSeconds(2);

    private readonly Turns _renewal = new(1);
    private readonly LostQueues _lost = new(cluster);

    /// <summary>An image that all brokers have reached.</summary>
    private volatile Published? _published;

    /// <summary>The term in which a barrier last failed for lack of a leader.</summary>
    private long _leaderlessTerm = -1;

    public ClusterImage Image => cluster.Image;

    public ReviewContext Reviews => reviews;

    /// <summary>The image for routing. While the lease holds, the controller removes the lost queues.</summary>
    public ClusterImage Routes => lease.IsHeld ? Image : _lost.ExcludeFromImage();

    /// <summary>Without a metadata leader nothing can change, unless an unreachable broker is one.</summary>
    public bool IsCurrent => lease.IsHeld || (watch.Leadership is var known && known.Leader == BrokerId.None
        && known.Term == Volatile.Read(ref _leaderlessTerm) && !Image.Brokers.Keys.Any(cluster.IsUnreachable));

    /// <summary>Waits until the image has every declaration that has returned to its client.</summary>
    public async ValueTask RefreshAsync(CallContext call)
    {
        if (IsCurrent)
            return;

        long began = time.GetTimestamp();
        await _renewal.EnterAsync(call.Cancellation);
        try
        {
            // A split must outlast a barrier, because the reports of exits arrive just after it is first suspected.
            for (bool wasSplit = false; !IsCurrent;)
            {
                if ((wasSplit && cluster.BeyondSplit.Count > 0) || time.GetElapsedTime(began) >= call.Timeout)
                    throw new ReplyException(ReplyCode.InternalError, RefusalCode.CutOff);
                wasSplit = cluster.BeyondSplit.Count > 0;
                if (await CatchUpAsync(call))
                    return;
            }
        }
        finally
        {
            _renewal.Leave();
        }
    }

    /// <summary>A barrier, for changes that do not wait for leases, such as new topics.</summary>
    public async Task<bool> CatchUpAsync(CallContext call)
    {
        long sentAt = time.GetTimestamp();
        bool isReached = await cluster.BarrierAsync(BarrierTimeout, call.Cancellation);
        if (isReached)
            lease.Renew(sentAt, Image.Index);
        else if (watch.Leadership is var known && known.Leader == BrokerId.None)
            Volatile.Write(ref _leaderlessTerm, known.Term);
        return isReached;
    }

    /// <summary>Authorize and refresh first. A change that the image already has needs no metadata leader.</summary>
    /// <returns>Whether it changes anything.</returns>
    public async Task<bool> ChangeAsync(CallContext call, TopologyRecord record, bool validateOnly = false)
    {
        ClusterImage image = Image;
        Plan plan = TopologyPlanner.Change(image, record, reviews.MayApply);
        if (plan.Refusal is { } invalid)
            throw ReplyException.Of(invalid);
        if (validateOnly)
        {
            return MetadataReview.Refuse(image, plan.Records, reviews) is { } loss
                ? throw Refuse(call, loss)
                : plan.Records.Count > 0;
        }

        if (plan.Records.Count > 0)
        {
            (ControllerFault fault, Refusal? refusal) =
                await controller.ChangeAsync([ChangeTopology.Of(record)], call.Timeout, AuditLog.Uncancelled);
            ChangeResult result = (fault, refusal);
            (string action, Resource resource, string detail) = Describe(record);
            audit.Changed(call, action, resource, result.Code, detail);
            if (result.Code != ErrorCode.None)
                throw refusal is null ? ReplyException.Of(result) : Refuse(call, refusal);
        }

        await PublishAsync(call, record);
        return plan.Records.Count > 0;
    }

    /// <summary>Authorize and plan first.</summary>
    /// <param name="changes">Policies and removals of policies, which are committed together.</param>
    public async Task ChangePoliciesAsync(CallContext call, TopologyRecord[] changes)
    {
        ChangeResult result =
            await controller.ChangeAsync([ChangePolicies.Of(changes)], call.Timeout, AuditLog.Uncancelled);
        foreach ((string action, Resource resource, string detail) in changes.Select(Describe))
            audit.Changed(call, action, resource, result.Code, detail);
        AdminException.ThrowIfFailed(result.For(call, authorizer));
    }

    /// <summary>
    /// Waits until no broker routes with an older topology. A repeated declaration needs this too, because the first
    /// one may still be in flight, but it calls no peer once that is known to have arrived.
    /// </summary>
    public async ValueTask PublishAsync(CallContext call, TopologyRecord? declaration = null)
    {
        ClusterImage image = Image;
        if (image.Topology.Find(declaration) is { } own && ReferenceEquals(own, _published?.Topology.Find(own)))
            return;
        if (_published is { } last && ReferenceEquals(last.Topology, image.Topology)
            && image.Totals.HasSameTopicsAs(last.Totals))
        {
            return;
        }

        await lease.SupersedeAsync(image.Index, call.Cancellation);
        _published = new(image.Topology, image.Totals);
    }

    public ReplyException Refuse(in CallContext call, Refusal refusal) =>
        ReplyException.Of(authorizer.Redact(call, refusal));

    public static (string Action, Resource Resource, string Detail) Describe(TopologyRecord record)
    {
        bool isRemoval = record is DeclarationRemoved;
        string verb = isRemoval ? "Delete" : "Declare";
        return ((record as DeclarationRemoved)?.Declaration ?? record) switch
        {
            ExchangeDeclaration exchange => (
                $"{verb}Exchange",
                TopologyAccess.ResourceOf(exchange.VirtualHost, exchange.Name),
                $"{exchange} {exchange.Type} {exchange.Arguments}".TrimEnd()),
            QueueDeclaration queue =>
                ($"{verb}Queue", Resource.Topic(queue.Topic), $"{queue} {queue.Arguments}".TrimEnd()),
            BindingDeclaration binding => (
                isRemoval ? "Unbind" : "Bind",
                TopologyAccess.ResourceOf(binding.VirtualHost, binding.Source),
                $"to={binding.Kind}:{binding.Destination} key={binding.RoutingKey} {binding.Arguments}".TrimEnd()),
            PolicyDeclaration policy when isRemoval => ("DeletePolicy", Resource.Cluster, $"{policy}"),
            PolicyDeclaration policy => (
                "SetPolicy",
                Resource.Cluster,
                $"{policy} pattern={policy.Pattern} apply-to={policy.ApplyTo} priority={policy.Priority} "
                + $"{policy.Definition}"),
            MessageKeyCreated => ("CreateMessageKey", Resource.Cluster, ""),
            VirtualHostConfigured { VirtualHost: var host, DefaultQueueType: var type } =>
                ("DeclareVirtualHost", Resource.Cluster, type is null ? host : $"{host} default-queue-type={type}"),
            var host => ($"{verb}VirtualHost", Resource.Cluster, ((VirtualHostDeclaration)host).Name),
        };
    }

    private sealed record Published(ExchangeTopology Topology, ImageTotals Totals);
}
