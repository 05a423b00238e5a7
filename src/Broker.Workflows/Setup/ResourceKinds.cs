using Broker.Workflows.Setup.Exchanges;
using Broker.Workflows.Setup.Kinds;

namespace Broker.Workflows.Setup;

internal static class ResourceKinds
{
    public static readonly ResourceKind Cluster = new BrokerConfigKind(ofAllBrokers: true);
    public static readonly ResourceKind Brokers = new BrokerConfigKind(ofAllBrokers: false);
    public static readonly ResourceKind Topics = new TopicKind();
    public static readonly ResourceKind Queues = new QueueKind();
    public static readonly ResourceKind Groups = new GroupKind();
    public static readonly ResourceKind Hosts = new VirtualHostKind();
    public static readonly ResourceKind Exchanges = new ExchangeKind();
    public static readonly ResourceKind DeclaredQueues = new DeclaredQueueKind();
    public static readonly ResourceKind Bindings = new ExchangeBindingKind();
    public static readonly ResourceKind Policies = new PolicyKind();
    public static readonly ResourceKind Teams = new TeamKind();
    public static readonly ResourceKind Protections = new ProtectionKind();
    public static readonly ResourceKind Quotas = new QuotaKind();
    public static readonly ResourceKind Users = new UserKind();
    public static readonly ResourceKind Acls = new AclKind();

    /// <summary>A kind follows those that it refers to. Deletions run in the opposite order.</summary>
    public static readonly ResourceKind[] All =
    [
        Cluster, Brokers, Topics, Queues, Groups, Hosts, Exchanges, DeclaredQueues, Bindings, Policies, Teams,
        Protections, Quotas, Users, Acls,
    ];
}
