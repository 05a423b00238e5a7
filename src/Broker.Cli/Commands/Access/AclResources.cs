using System.CommandLine;
using Broker.Model.Acls;

namespace Broker.Cli.Commands.Access;

/// <summary>The options that name resources in <c>broker acl</c>.</summary>
internal sealed class AclResources
{
    private readonly Option<string[]> _topics = new("--topic") { Description = "A topic, or '*' (repeatable)" };
    private readonly Option<string[]> _groups = new("--group") { Description = "A group, or '*' (repeatable)" };
    private readonly Option<bool> _cluster = new("--cluster") { Description = "The cluster" };
    private readonly Option<string[]> _transactionalIds =
        new("--transactional-id") { Description = "A transactional id, or '*' (repeatable)" };

    private readonly Option<string[]> _subjects =
        new("--subject") { Description = "A schema registry subject, or '*' (repeatable)" };

    private readonly Option<string[]> _exchanges =
        new("--exchange") { Description = "An exchange with the prefix of its virtual host, or '*' (repeatable)" };

    private readonly Option<string[]> _hosts =
        new("--vhost") { Description = "Everything in a virtual host, but not in one with a longer name (repeatable)" };

    public Option[] Options => [_topics, _groups, _transactionalIds, _subjects, _exchanges, _hosts, _cluster];

    public List<(AclResourceType Type, string Name)> Read(ParseResult parsed)
    {
        List<(AclResourceType, string)> resources =
        [
            .. Of(AclResourceType.Topic, _topics),
            .. Of(AclResourceType.Group, _groups),
            .. Of(AclResourceType.TransactionalId, _transactionalIds),
            .. (parsed.GetValue(_subjects) ?? [])
                .Select(name => (AclResourceType.Topic, AclBinding.SubjectPrefix + name)),
            .. (parsed.GetValue(_exchanges) ?? [])
                .Select(name => (AclResourceType.Topic, AclBinding.ExchangePrefix + name)),
            .. (parsed.GetValue(_hosts) ?? [])
                .Select(name => (AclResourceType.Topic, AclBinding.VirtualHostPrefix + name)),
        ];
        if (parsed.GetValue(_cluster))
            resources.Add((AclResourceType.Cluster, AclBinding.ClusterName));
        return resources;

        IEnumerable<(AclResourceType, string)> Of(AclResourceType type, Option<string[]> option) =>
            (parsed.GetValue(option) ?? []).Select(name => (type, name));
    }
}
