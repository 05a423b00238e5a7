using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model.Acls;
using Broker.Server.Controller.Messages;
using Broker.Server.Health;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller;

/// <summary>
/// Withdraws policies from the queues and exchanges that their authors are denied. It runs on the metadata leader after
/// each change of the ACLs, and at the start of a term, which covers the changes that other leaders have made.
/// </summary>
/// <param name="authorOf">Returns the principal who has set a policy.</param>
internal sealed partial class PolicyEnforcer(
    DecisionQueue decisions, IMetadataLog log, ReviewContext reviews, Func<PolicyDeclaration, string> authorOf,
    TimeProvider time, ILogger logger)
{
    private const int MaxPerEntry = 200;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly Wake _changed = new();
    private volatile Inputs? _enforced;

    /// <summary>The resources that would lose messages without their policy.</summary>
    private volatile TopologyRecord[] _kept = [];

    private Inputs Current => new(log.Leadership.Term, log.Image.Access.Acls, log.Image.Topology.Hosts);

    private bool IsDue => log.Image.Topology.HasPolicies && decisions.Leads && Current != _enforced;

    /// <summary>Called after each change of the image or of the metadata leader.</summary>
    public void Changed()
    {
        if (IsDue)
            _changed.Set();
    }

    public void Register(HealthConditions health) => health.Add(
        "policy_author_denied", Severity.Note,
        () => decisions.Leads && StillKept().Count() is > 0 and int count
            ? $"{count} queue(s) or exchange(s) keep a policy whose author is denied access to them, because they "
                + "would lose messages without it. Give them another policy"
            : null,
        (_, _) => StillKept().Select(AffectedOf));

    public async Task RunAsync(CancellationToken cancellation)
    {
        using CancellationTokenRegistration stop = cancellation.Register(_changed.Set);
        for (; !cancellation.IsCancellationRequested; await _changed.WaitAsync())
        {
            while (IsDue)
            {
                Inputs inputs = Current;
                if (await EnforceAsync(cancellation))
                    _enforced = inputs;
                else
                    await Task.Delay(RetryDelay, time, cancellation);
            }
        }

        cancellation.ThrowIfCancellationRequested();
    }

    // Health has no type for exchanges, so it names the policy's author.
    private Affected AffectedOf(TopologyRecord resource) => resource is QueueDeclaration queue
        ? new(Affected.Queue, queue.Topic)
        : new(Affected.Principal, authorOf(PolicyPlanner.AppliedTo(resource)!.Policy!));

    private static TopologyRecord? Find(ClusterImage image, TopologyRecord resource, PolicyFilter filter) =>
        image.Topology.Find(resource) is { } current
        && PolicyPlanner.AppliedTo(current)?.Policy is { } policy && !filter(policy, current)
            ? current
            : null;

    private IEnumerable<TopologyRecord> StillKept() =>
        _kept.Select(each => Find(log.Image, each, reviews.MayApply)).OfType<TopologyRecord>();

    /// <summary>False if a commit has failed.</summary>
    private async Task<bool> EnforceAsync(CancellationToken cancellation)
    {
        TopologyRecord[] forbidden = log.Image.Access.Acls.Any(acl => acl.Permission == AclPermission.Deny)
            ? [.. PolicyWithdrawal.FindForbidden(log.Image.Topology, reviews.MayApply)]
            : [];
        foreach (TopologyRecord[] chunk in forbidden.Chunk(MaxPerEntry))
        {
            ControllerReply reply = await decisions.DecideAsync(image => Decide(image, chunk), cancellation);
            if (reply.Status != ControllerStatus.Done)
                return false;
            foreach (TopologyRecord resource in chunk.Where(each => Find(log.Image, each, reviews.MayApply) is null))
                LogWithdrawn($"{resource}", $"{PolicyPlanner.AppliedTo(resource)!.Policy}");
        }

        _kept = [.. forbidden.Where(each => Find(log.Image, each, reviews.MayApply) is not null)];
        return true;
    }

    private Decision Decide(ClusterImage image, TopologyRecord[] resources)
    {
        List<MetadataRecord> records = [];
        foreach (TopologyRecord resource in resources)
        {
            if (Find(image, resource, reviews.MayApply) is { } current
                && PolicyWithdrawal.Plan(image, current, reviews.MayApply, reviews) is [_, ..] planned)
            {
                records.AddRange(planned);
                image = image.Apply(planned, image.Index + 1);
            }
        }

        return new(records, new(ControllerStatus.Done));
    }

    [LoggerMessage(LogLevel.Warning, "{Resource} no longer has {Policy}, because an ACL denies its author access")]
    private partial void LogWithdrawn(string resource, string policy);

    private sealed record Inputs(long Term, object Acls, object Hosts);
}
