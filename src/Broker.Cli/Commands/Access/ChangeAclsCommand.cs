using System.CommandLine;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using Broker.Workflows.Setup.Kinds;

namespace Broker.Cli.Commands.Access;

/// <summary><c>broker acl add</c> and <c>remove</c>, which take the same options.</summary>
internal sealed class ChangeAclsCommand : ClientCommand
{
    private readonly bool _adds;
    private readonly AclResources _resources = new();
    private readonly Option<bool> _prefixed = new("--prefixed") { Description = "Treat the names as prefixes" };
    private readonly Option<bool> _deny = new("--deny") { Description = "Deny instead of allow" };
    private readonly Option<string> _host =
        new("--host") { Description = "Only for clients at this IP address, or in a range such as 10.0.0.0/8" };
    private readonly Option<bool> _consumer = new("--consumer") { Description = "Read on the topics and groups" };
    private readonly Option<bool> _producer =
        new("--producer") { Description = "Write on the topics and transactional ids" };
    private readonly Option<string[]> _roles =
        new("--role") { Description = "A role that the user is a member of (repeatable)" };
    private readonly Option<string> _principal =
        new("--principal") { Description = "User:NAME, Role:NAME or 'User:*'", Required = true };
    private readonly Option<AclOperation[]> _operations =
        new("--operation") { Description = "Read, Write, Describe, All, ... (repeatable)", HelpName = "name" };

    public ChangeAclsCommand(bool adds)
        : base(adds ? "add" : "remove", $"{(adds ? "Add" : "Remove")} ACLs or role memberships, and print them")
    {
        _adds = adds;
        Options.AddAll([_principal, _operations, _producer, _consumer, .. _resources.Options]);
        Options.AddAll(_prefixed, _deny, _host, _roles, CommonOptions.Format(), DryRun.Option());
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<AclBinding> acls = Read(parsed);
        if (await StopsAtAsync(
            $"{(_adds ? "add" : "remove")} the ACLs {string.Join(", ", acls.Select(each => $"'{each}'"))}",
            check => ValidateAsync(check, client, acls, token)))
        {
            return;
        }

        if (_adds)
            await ReviewAsync(client, acls, token);
        Revocation revocation = new();
        Task<IReadOnlyList<AclBinding>>? removal =
            _adds ? null : client.Acls.DeleteAsync([.. acls.Select(AclFilter.Of)], token);
        if (!await revocation.AwaitAsync(removal ?? client.Acls.CreateAsync(acls, token)))
        {
            ExitCode = revocation.Report();
            return;
        }

        IReadOnlyList<AclBinding> changed = removal is null ? acls : await removal;
        parsed.Print(ListAclsCommand.ResultOf(changed));

        // A typo must not look like a revocation.
        foreach (AclBinding missing in acls.Where(acl => !changed.Any(AclFilter.Of(acl).Matches)))
        {
            await Console.Error.WriteLineAsync($"broker: there is no ACL '{missing}'; see 'broker acl list'");
            ExitCode = 1;
        }

        if (changed.Count > 0)
            await DependencyWarnings.ReportDeniedAsync(client, Console.Error.WriteLine, token);
    }

    /// <summary>Kafka's API would create the valid ACLs of a request, even without a DENY that it refuses.</summary>
    public static async Task ReviewAsync(BrokerClient client, IReadOnlyList<AclBinding> acls, CancellationToken token)
    {
        IReadOnlyList<ChangeReview> reviews = await ChangeReviews.TryReviewAsync(
            client,
            [.. acls.Select(acl => new ProposedChange(ProposedChange.Create, ProposedChange.AclEntry, "", Acl: acl))],
            token);
        foreach ((AclBinding acl, ChangeReview review) in acls.Zip(reviews))
        {
            if (review.Refusal is { } refusal)
                throw new UsageException($"cannot add '{acl}'. {refusal}");
        }

        foreach (string warning in reviews.SelectMany(each => each.Warnings).Distinct())
            await Console.Error.WriteLineAsync($"broker: warning: {warning}");
    }

    private async Task ValidateAsync(
        Preflight check, BrokerClient client, IReadOnlyList<AclBinding> acls, CancellationToken token)
    {
        await check.RequireClusterAsync(AclOperation.Alter);
        IReadOnlyList<AclBinding> existing = await client.Acls.ListAsync(token: token);
        foreach (AclBinding acl in _adds ? [] : acls)
        {
            Preflight.Require(
                existing.Any(AclFilter.Of(acl).Matches), ErrorCode.ResourceNotFound, $"there is no ACL '{acl}'");
        }

        if (_adds)
            await ReviewAsync(client, acls, token);
    }

    private List<AclBinding> Read(ParseResult parsed)
    {
        string principal = parsed.GetRequiredValue(_principal);
        List<AclBinding> acls = [.. (parsed.GetValue(_roles) ?? [])
            .Select(role => AclBinding.RoleMember(role, "") with { Principal = principal })];
        foreach ((AclResourceType type, string name) in _resources.Read(parsed))
        {
            bool isPrefix = parsed.GetValue(_prefixed) && type != AclResourceType.Cluster
                && !AclKind.IsVirtualHost(type, name);
            acls.AddRange(OperationsOn(type, parsed).Select(each => new AclBinding(principal, each, type, name)
            {
                PatternType = isPrefix ? AclPatternType.Prefixed : AclPatternType.Literal,
            }));
        }

        if (acls.Count == 0)
        {
            throw new UsageException(
                "give --topic, --group, --transactional-id, --subject, --exchange, --vhost, --cluster or --role");
        }

        return acls.ConvertAll(acl => acl with
        {
            Host = parsed.GetValue(_host) ?? AclBinding.Wildcard,
            Permission = parsed.GetValue(_deny) ? AclPermission.Deny : AclPermission.Allow,
        });
    }

    private SortedSet<AclOperation> OperationsOn(AclResourceType type, ParseResult parsed)
    {
        SortedSet<AclOperation> operations = [.. parsed.GetValue(_operations) ?? []];
        if (parsed.GetValue(_producer) && type is AclResourceType.Topic or AclResourceType.TransactionalId)
            operations.Add(AclOperation.Write);
        if (parsed.GetValue(_consumer) && type is AclResourceType.Topic or AclResourceType.Group)
            operations.Add(AclOperation.Read);
        return operations.Count > 0
            ? operations
            : throw new UsageException($"no operation for the {type}: give --operation, --producer or --consumer");
    }
}
