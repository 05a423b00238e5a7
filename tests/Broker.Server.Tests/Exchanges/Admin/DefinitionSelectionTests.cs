using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Exchanges.Admin;
using Broker.Server.Security;
using Broker.Server.Tests.Handlers;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Exchanges.Admin;

public sealed class DefinitionSelectionTests
{
    private static readonly AclBinding OfRed = new("User:red", AclOperation.All, AclResourceType.Topic, "red")
    {
        PatternType = AclPatternType.Prefixed,
    };

    private readonly FakeCluster _cluster = new();
    private readonly Random _random = new(1);
    private readonly Authorizer _authorizer;

    public DefinitionSelectionTests()
    {
        AclBinding[] acls = [OfRed, OfRed with { ResourceName = $"{AclBinding.ExchangePrefix}red" }];
        _authorizer = new(
            new() { IsEnabled = true, SuperUsers = ["User:admin"] }, () => acls, new(NullLogger.Instance),
            TimeProvider.System)
        {
            Image = () => _cluster.Image,
        };
        _cluster.Apply(new VirtualHostDeclaration("v"));
        foreach (string host in (string[])["/", "v"])
        {
            Declare(host, "red", "red");
            Declare(host, "blue", "blue", "red");
            Declare(host, "red2", "red2", "red", "blue");
        }
    }

    [Theory]
    [InlineData("admin", "/", 12)]
    [InlineData("admin", "v", 12)]
    [InlineData("red", "/", 8)]
    [InlineData("red", "v", 0)]
    [InlineData("nobody", "/", 0)]
    public void A_name_selects_what_the_whole_listing_has_under_it(string user, string host, int bindings)
    {
        DefinitionSelection all = Select(user, host, new(DefinitionKinds.All));
        Assert.Equal(bindings, all.Bindings().Count());
        string?[] names = [null, "", "red", "red2", "blue", "missing"];
        foreach ((string? name, string? source) in names.SelectMany(_ => names, (name, source) => (name, source)))
        {
            DefinitionSelection some = Select(user, host, new(DefinitionKinds.All, name, source));
            Assert.Equal(all.Hosts(), some.Hosts());
            Assert.Equal(all.Hosts(), Select(user, host, new(DefinitionKinds.None, name, source)).Hosts());
            Assert.Equal(all.Exchanges.Where(each => Is(name, each.Declaration.Name)), some.Exchanges);
            Assert.Equal(all.Queues.Where(each => Is(name, each.Name)), some.Queues);
            Assert.Equal(all.Policies().Where(each => Is(name, each.Name)), some.Policies());
            Assert.Equal(
                all.Bindings().Where(at => Is(name, at.Destination) && Is(source, at.Source)).OrderBy(at => at.Kind),
                some.Bindings().OrderBy(each => each.Kind));
        }

        static bool Is(string? wanted, string name) => (wanted ?? name) == name;
    }

    // Allocated bytes stand for the work, because they do not depend on the machine.
    [Fact]
    public void A_name_is_looked_up_without_reading_the_other_declarations()
    {
        long few = AllocatedBeside(0, 20);
        Assert.InRange(AllocatedBeside(20, 2000), 1, 2 * few);

        long AllocatedBeside(int first, int idle)
        {
            for (int i = first; i < idle; i++)
                Declare("/", $"idle{i}", "red");
            Read();
            long before = GC.GetAllocatedBytesForCurrentThread();
            Read();
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        void Read()
        {
            DefinitionSelection one = Select("admin", "/", new(DefinitionKinds.All, "blue", Source: "red"));
            Assert.Equal(
                (1, 1, 1, 1, 2),
                (one.Hosts().Count(), one.Exchanges.Length, one.Queues.Length, one.Policies().Count(),
                    one.Bindings().Count()));
        }
    }

    private DefinitionSelection Select(string user, string host, DefinitionFilter filter) => new(
        _cluster.Image, new(host) { Filter = filter }, _authorizer, new(new(user), "127.0.0.1", "", "", default));

    /// <summary>An exchange, a queue and a policy of one name. The sources are bound to the first two.</summary>
    private void Declare(string host, string name, params string[] sources)
    {
        QueueDeclaration queue = new(host, name)
        {
            Id = TopicId.New(_random),
            Topic = TopologyNames.PrefixOf(host) + name,
            Owner = _cluster.Self,
            Process = _cluster.Image.Brokers[_cluster.Self].Process,
        };
        _cluster.Apply(new ExchangeDeclaration(host, name, ExchangeDeclaration.Direct));
        _cluster.Apply(queue);
        _cluster.Apply(new PolicyDeclaration(host, name, IsOperator: false));
        _cluster.Apply(new PoliciesApplied(host, name, queue.Id, name, null));
        foreach (string source in sources)
        {
            _cluster.Apply(new BindingDeclaration(host, source, BindingKind.Queue, name) { Target = queue.Id });
            _cluster.Apply(new BindingDeclaration(host, source, BindingKind.Exchange, name));
        }
    }
}
