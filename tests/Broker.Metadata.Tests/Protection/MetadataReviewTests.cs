using System.Reflection;
using System.Runtime.CompilerServices;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Tests.Exchanges;
using Broker.Model.Acls;
using MessagePack;
using Xunit;
using static Broker.Metadata.Tests.Exchanges.TopologyBench;

namespace Broker.Metadata.Tests.Protection;

public sealed class MetadataReviewTests
{
    private const string Parked = "exchange dlx fanout; bind dlx parked";
    private const string ToDlx = "'x-dead-letter-exchange':'dlx'";
    private const string Keyed = $"exchange dlx topic; bind dlx parked a.b; queue q {ToDlx}";
    private const string Branching = "exchange dlx direct 'alternate-exchange':'rest'; exchange rest fanout; "
        + "bind rest parked; exchange next direct; bind next near k; bind next far other; bind dlx >next k; "
        + $"queue q {ToDlx}";

    private const string Delayed = "exchange later x-delayed-message 'x-delayed-type':'fanout'; bind later mail";
    private const string All = "the dead letters of queue 'q' are dropped";
    private const string Some = "some dead letters of queue 'q' are dropped";
    private const string CutOff = "the delayed messages in exchange 'later' no longer reach queue 'mail'";

    [Theory]
    [InlineData(
        "queue q; set q broker.backlog.overflow drop-oldest", "policy p q 'max-length':2,'overflow':'reject-publish'",
        "the oldest messages beyond 2 are dropped")]
    [InlineData(
        "queue q 'x-max-length-bytes':9,'x-overflow':'reject-publish'", "set q broker.backlog.overflow drop-oldest",
        "the oldest messages beyond 9B are dropped")]
    [InlineData(
        "policy p q 'message-ttl':1000; policy pp q 'consumer-timeout':9; queue q", "delete-policy pp",
        "messages that have waited for 1s are dropped")]
    [InlineData(
        "queue q 'x-message-ttl':1000; set q share.record.ttl.ms 9; unset q share.record.ttl.ms",
        "policy p q 'consumer-timeout':9",
        "messages that have waited for 1s are dropped")]
    [InlineData("queue q", "set q share.delivery.count.limit 2", "messages are dropped after 2 deliveries")]
    [InlineData("queue q", "delete-queue q", "its messages are deleted")]
    public void A_stricter_rule_is_a_loss_from_whichever_sources_it_results(string setup, string change, string loss)
    {
        ReviewBench bench = new(setup);

        Assert.Equal(($"queue 'q': {loss}", null), bench.Review(change));
        Assert.Contains("'q' is protected", bench.Run("protect q").Review(change).Refusal);
    }

    [Theory]
    [InlineData("queue q; set q share.record.ttl.ms 0", "policy p q 'message-ttl':1")]
    [InlineData("queue q; set q broker.backlog.overflow reject", "policy p q 'max-length':1,'max-length-bytes':1")]
    [InlineData($"{Parked}; queue q {ToDlx}", "set q share.delivery.count.limit 2")]
    [InlineData($"{Parked}; bind dlx other; queue q {ToDlx}", "unbind dlx parked")]
    [InlineData(Keyed, "bind dlx other a.*; unbind dlx parked a.b")]
    [InlineData($"{Keyed},'x-dead-letter-routing-key':'a.b'; bind dlx other c", "unbind dlx other c")]
    [InlineData($"{Parked}; queue q; policy p q 'dead-letter-exchange':'dlx'",
        "exchange new fanout; bind new parked; policy p q 'dead-letter-exchange':'new'; delete-exchange dlx")]
    [InlineData("exchange e direct; bind e q k", "delete-exchange e")]
    public void A_change_without_an_effect_on_waiting_messages_is_no_loss(string setup, string change)
    {
        Assert.Equal(("", null), new ReviewBench(setup).Review(change));
        Assert.Equal(("", null), new ReviewBench($"{setup}; protect q").Review(change));
    }

    [Theory]
    [InlineData($"{Parked}; queue q {ToDlx}", "unbind dlx parked", All)]
    [InlineData($"{Parked}; queue q {ToDlx}", "delete-exchange dlx", All)]
    [InlineData($"{Parked}; queue q {ToDlx}", "delete-queue parked", All)]
    [InlineData($"{Parked}; queue q {ToDlx}; bind dlx q", "unbind dlx parked", Some)]
    [InlineData($"{Keyed}; bind dlx parked c", "unbind dlx parked a.b", Some)]
    [InlineData(
        $"{Parked}; queue q; policy p q 'dead-letter-exchange':'dlx'", "policy p q 'dead-letter-exchange':'dl'", All)]
    [InlineData(
        $"exchange dlx fanout; exchange far fanout; bind dlx >far; bind far >dlx; bind far parked; queue q {ToDlx}",
        "unbind far parked", All)]
    [InlineData(
        $"exchange dlx direct 'alternate-exchange':'rest'; exchange rest fanout; bind rest parked; queue q {ToDlx}",
        "delete-queue parked", All)]
    [InlineData(
        "queue parked; queue q 'x-dead-letter-exchange':'','x-dead-letter-routing-key':'parked'", "delete-queue parked",
        All)]
    [InlineData(
        "queue q 'x-queue-type':'quorum'; policy p q 'dead-letter-exchange':'x','dead-letter-strategy':'at-least-once'",
        "policy p q 'dead-letter-exchange':'x'", All)]
    [InlineData("queue q", "policy p q 'dead-letter-exchange':'missing'", All)]
    [InlineData(Branching, "delete-queue near", Some)]
    [InlineData(Branching, "bind dlx >next unbound", Some)]
    public void A_neighbour_can_cut_off_dead_letters_unless_the_queue_is_protected_and_keeps_them(
        string setup, string change, string loss)
    {
        ReviewBench bench = new(setup);

        Assert.Contains(loss, bench.Review(change).Losses);
        (string losses, string? refusal) = bench.Run("protect q").Review(change);
        Assert.DoesNotContain("queue 'q'", losses);
        Assert.Null(refusal);
    }

    [Theory]
    [InlineData("auto up; exchange e fanout; bind up >e k", "delete-exchange e",
        "1 binding(s): 'up' to exchange 'e' with key 'k'; 1 exchange(s): 'up'")]
    [InlineData("auto up; exchange e fanout; bind up >e; bind up q", "delete-exchange e",
        "1 binding(s): 'up' to exchange 'e'")]
    [InlineData("auto a; auto b; bind a >b; bind b q", "delete-queue q",
        "2 binding(s): 'b' to queue 'q', 'a' to exchange 'b'; 2 exchange(s): 'b', 'a'")]
    [InlineData("auto a; bind a q", "unbind a q", "1 exchange(s): 'a'")]
    [InlineData("auto a; bind a q", "set q broker.queue false", "1 binding(s): 'a' to queue 'q'; 1 exchange(s): 'a'")]
    [InlineData("auto a; bind a q", "set q share.record.ttl.ms 5", "")]
    [InlineData("exchange e fanout; bind e q", "unbind e q; delete-exchange e", "")]
    public void What_goes_with_a_removal_is_listed_unless_a_record_names_it(string setup, string change, string rest) =>
        Assert.Equal(rest, new ReviewBench(setup).Cascade(change));

    [Fact]
    public void A_virtual_host_goes_with_its_exchanges_bindings_and_policies_and_hidden_ones_are_only_counted()
    {
        ChangeDraft setup = new(Cluster.OfSize(1));
        setup.Declare(new ExchangeDeclaration("v", "e", "fanout"));
        setup.Declare(new BindingDeclaration("v", "amq.topic", BindingKind.Topic, "log"));
        setup.ChangePolicies([new PolicyDeclaration("v", "p", false, "q", Definition: Table("'expires':9"))], out _);
        ChangeDraft draft = new(setup.Image);

        MetadataRecord[] records = draft.Delete(new VirtualHostDeclaration("v"));

        Assert.Equal(
            ["it also deletes 1 exchange(s): 'e'", "it also deletes 1 policies: 'p'", "it also deletes 1 binding(s)"],
            draft.CascadeOf(records).Describe(records, each => each is not BindingDeclaration));
    }

    [Theory]
    [InlineData(2, "'x-message-ttl':5")]
    [InlineData(3, "'x-max-length':5")]
    [InlineData(300, "'x-message-ttl':5")]
    public void Dead_letters_that_only_go_round_a_cycle_of_any_length_are_a_loss(int length, string limit)
    {
        ReviewBench bench = new($"{Parked}; queue q {ToDlx},{limit}; {Chain(length, limit)}; bind dlx r1");

        Assert.Equal($"{Some}, or blocked, in a cycle", bench.Review("unbind dlx parked").Losses);
        Assert.Equal("", bench.Run("protect r1").Review("unbind dlx parked").Losses);
    }

    [Theory]
    [InlineData("'x-message-ttl':5", $"{Some}, or blocked, in a cycle")]
    [InlineData("'x-max-priority':5", "")]
    public void A_new_queue_with_a_limit_can_close_a_cycle(string argument, string loss)
    {
        const string To = "'x-dead-letter-exchange':'','x-dead-letter-routing-key'";
        ReviewBench bench = new($"queue r {To}:'q','x-message-ttl':5");

        Assert.Equal(loss, bench.Review($"queue q {To}:'r',{argument}").Losses);
    }

    [Fact]
    public void A_retry_after_a_rejection_is_no_cycle_until_the_queue_gets_a_limit()
    {
        ReviewBench bench = new($"{Parked}; queue q {ToDlx}; {Chain(2, "'x-message-ttl':5")}; bind dlx r1");

        Assert.Equal("", bench.Review("unbind dlx parked").Losses);
        Assert.DoesNotContain("cycle", bench.Review("policy p q 'max-length':1").Losses);
        Assert.Contains("in a cycle", bench.Run("unbind dlx parked").Review("policy p q 'max-length':1").Losses);
    }

    [Theory]
    [InlineData("unbind later mail", "mail", CutOff)]
    [InlineData("unbind later mail", "later", CutOff)]
    [InlineData("delete-queue mail", "lat*", CutOff)]
    [InlineData("delete-exchange later", "mail", "its delayed messages are deleted")]
    [InlineData("delete-queue amq.delayed.later", "later", "its delayed messages are deleted")]
    public void Delayed_messages_are_protected_with_their_exchange_or_their_queue(
        string change, string name, string loss)
    {
        ReviewBench bench = new(Delayed);

        Assert.Contains(loss, bench.Review(change).Losses);
        Assert.Null(bench.Review(change).Refusal);
        Assert.Contains($"remove {name.TrimEnd('*')}", bench.Run($"protect {name}").Review(change).Refusal);
    }

    [Theory]
    [InlineData("a=*", true)]
    [InlineData("a=mail *=later.delayed", true)]
    [InlineData("a=mail", false)]
    [InlineData("a=mail b=later.delayed", false)]
    [InlineData("b=later.delayed", false)]
    public void Binding_a_protected_queue_does_not_freeze_the_delayed_exchange_of_another_team(
        string owners, bool isFrozen)
    {
        ReviewBench bench = new($"{Delayed}; protect mail");
        IEnumerable<AclBinding> acls = owners.Split(' ')
            .Select(each => new AclBinding($"User:{each[0]}", AclOperation.Delete, AclResourceType.Topic, each[2..]));
        bench.Image = bench.Image.Then(new AccessChanged([.. acls], [], []));

        Assert.Equal(isFrozen, bench.Review("delete-exchange later").Refusal is not null);
        Assert.Equal(isFrozen, bench.Review("unbind later mail").Refusal is not null);
    }

    [Theory]
    [InlineData("User:a", true)]
    [InlineData("User:b", false)]
    public void A_delayed_exchange_that_is_owned_through_a_role_is_protected_with_its_queue(string member, bool isKept)
    {
        ReviewBench bench = new($"{Delayed}; protect mail");
        AclBinding[] acls =
        [
            new("User:a", AclOperation.Delete, AclResourceType.Topic, "mail"),
            new("Role:shop", AclOperation.Delete, AclResourceType.Topic, "later.delayed"),
            new(member, AclOperation.All, AclResourceType.User, "Role:shop"),
        ];
        bench.Image = bench.Image.Then(new AccessChanged([.. acls], [], []));

        Assert.Equal(isKept, bench.Review("delete-exchange later").Refusal is not null);
    }

    [Theory]
    [InlineData(ShareConfigTable.DeadLetterTopic, "t")]
    [InlineData(ShareConfigTable.DeadLetterCopy, "false")]
    [InlineData(ShareConfigTable.RecordTtlMs, "1000")]
    [InlineData(QueueConfigs.Overflow, QueueConfigs.DropOldest)]
    [InlineData(QueueConfigs.UnusedExpiryMs, "2000")]
    public void No_config_discards_or_diverts_delayed_messages(string config, string value)
    {
        const string Queue = "later.delayed";
        ClusterImage image = new ReviewBench(Delayed).Image;
        GroupConfigsChanged stored = new(Queue, image.ConfigsOfGroup(Queue).SetItem(config, value));

        Assert.NotNull(DelayQueues.RefuseConfigs(image, Queue, image.ConfigsOfGroup(Queue), stored.Configs));
        Assert.Equal(image.GroupOf(Queue).Rules, image.Then(stored).GroupOf(Queue).Rules);
    }

    [Fact]
    public void A_transient_queue_replaces_no_protected_route_and_can_always_end()
    {
        TopologyBench bench = new() { Image = new ReviewBench($"{Delayed}; protect later").Image };
        bench.Bind("later", "brief");
        Assert.NotNull(new ReviewBench("") { Image = bench.Image }.Review("unbind later mail").Refusal);

        bench.Image = new ReviewBench(
            "exchange later x-delayed-message 'x-delayed-type':'direct','alternate-exchange':'rest'; "
            + "exchange rest fanout; bind rest mail; exchange next fanout; protect mail").Image;
        bench.Bind("next", "brief");
        bench.Link("later", "next", "k");
        Assert.Null(new ReviewBench("") { Image = bench.Image }.Review("delete-queue brief").Refusal);
    }

    [Fact]
    public void Exchanges_with_too_many_paths_count_as_a_possible_loss()
    {
        ReviewBench bench = new($"exchange dlx direct; queue q {ToDlx}; bind dlx parked a");
        for (int i = 0; i < 40; i++)
            bench.Run($"bind dlx >dlx {i}");

        Assert.Contains("too many routes to review", bench.Review("unbind dlx parked a").Losses);
    }

    [Fact]
    public void A_protected_topic_keeps_the_name_strategy_by_which_its_schemas_are_found()
    {
        const string Strategy = "q confluent.value.subject.name.strategy";
        ReviewBench bench = new("queue q; protect q");

        Assert.Null(bench.Review($"set {Strategy} RecordNameStrategy").Refusal);
        Assert.NotNull(bench.Run($"set {Strategy} RecordNameStrategy").Review($"unset {Strategy}").Refusal);
    }

    [Fact]
    public void Every_type_of_record_states_whether_it_can_discard()
    {
        Assert.All(typeof(MetadataRecord).GetCustomAttributes<UnionAttribute>(), union =>
        {
            var record = union.SubType == typeof(DeclarationRemoved)
                ? new DeclarationRemoved(new VirtualHostDeclaration("v"))
                : (MetadataRecord)RuntimeHelpers.GetUninitializedObject(union.SubType);
            Assert.Null(Record.Exception(() => ReviewSubject.Of(record, ClusterImage.Empty)));
        });
        Assert.Throws<NotSupportedException>(() => ReviewSubject.Of(new Unlisted(), ClusterImage.Empty));
    }

    [Fact]
    public void Exactly_the_configs_that_state_so_can_discard()
    {
        string[] values =
            "0,1,1000,true,false,,t,compact,delete,drop-oldest,reject,hold,discard,earliest".Split(',');
        foreach (TopicConfigDefinition config in TopicConfigTable.All.Concat(GroupConfigTable.All))
        {
            string[] allowed = [.. values.Append(config.Default).Where(config.Allows)];
            bool discards = allowed.Any(before => allowed.Any(after =>
                DataLoss.Between(SettingsOf(before), SettingsOf(after))
                    .Concat(DataLoss.Between(RulesOf(before), RulesOf(after))).Any()
                || (config.Name == QueueConfigs.IsQueue
                    && DataLoss.OfConfig(config.Name, _ => before, _ => after) is not null)));
            Assert.Equal((config.Name, config.CanDiscard), (config.Name, discards));

            Dictionary<string, string> ConfigsOf(string value) => new()
            {
                [TopicConfigTable.CleanupPolicy] = "delete,compact",
                [QueueConfigs.MaxBacklogRecords] = "5",
                [QueueConfigs.Overflow] = QueueConfigs.DropOldest,
                [config.Name] = value,
            };

            TopicSettings SettingsOf(string value) => TopicSettings.From(ConfigsOf(value));

            QueueRules RulesOf(string value) => new RuleResolver(ConfigsOf(value).GetValueOrDefault).Resolve();
        }
    }

    [Fact]
    public void A_review_reads_nothing_of_the_queues_that_a_change_does_not_touch()
    {
        Assert.InRange(AllocatedBeside(2000), 0, 2 * AllocatedBeside(20));

        static long AllocatedBeside(int idle)
        {
            ReviewBench bench = new($"{Parked}; queue q {ToDlx}; protect idle*; exchange other fanout");
            for (int i = 0; i < idle; i++)
                bench.Run($"queue idle{i} 'x-dead-letter-exchange':'other'");
            bench.Review("unbind dlx parked; set q share.record.ttl.ms 5");
            long before = GC.GetAllocatedBytesForCurrentThread();
            bench.Review("unbind dlx parked; set q share.record.ttl.ms 5");
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    /// <summary>The queues r1, r2 and so on, each of which dead-letters to the next, and the last to q.</summary>
    private static string Chain(int length, string limit) => string.Join(';', Enumerable.Range(1, length - 1).Select(
        i => $"queue r{i} {limit},'x-dead-letter-exchange':'','x-dead-letter-routing-key':"
            + (i + 1 < length ? $"'r{i + 1}'" : "'q'")));

    private sealed record Unlisted : MetadataRecord;
}
