using Broker.Chaos.Harness.Operators.Rules.Steps;
using static Broker.Chaos.Harness.Operators.Rules.DisplayedRules;

namespace Broker.Chaos.Harness.Operators.Rules;

/// <summary>
/// Draws a sequence from a seed alone. Each seed uses a few of the rules, so that their sources often meet.
/// </summary>
internal sealed class RuleGenerator
{
    private const int Length = 40;

    /// <summary>Each rule's values in arguments and policies, and in configs. Long times are never reached.</summary>
    private static readonly Dictionary<string, (string[] Declared, string[] Configured)> Values = new()
    {
        [Ttl] = (["0", "2500", "2500", "3600000"], ["0", "2500", "3600000"]),
        [Expires] = (["8000", "3600000", "7200000"], ["-1", "8000", "3600000"]),
        [DisplayedRules.Length] = (["0", "2", "5", "1000000"], ["-1", "0", "2", "5"]),
        [Bytes] = (["0", "200", "500", "1000000"], []),
        [Overflow] = ([DropHead, "reject-publish", "reject-publish-dlx"], [DropHead, "reject-publish"]),
        [DeliveryLimit] = (["-1", "0", "1", "30"], ["-1", "0", "1", "30"]),
        [Window] = (["600000", "1200000"], ["0", "600000", "1200000"]),
        [Exchange] = (["x", "x", "y", "missing", ""], []),
        [RoutingKey] = (RuleView.Keys, []),
        [Strategy] = (["at-least-once", "at-most-once"], []),
        [Topic] = ([], [RuleView.Sink, RuleView.Sink, ""]),
    };

    private static readonly string[][] Themes =
    [
        [Ttl], [Expires], [DisplayedRules.Length, Overflow], [DisplayedRules.Length, Bytes, Overflow], [DeliveryLimit],
        [Window], [Exchange], [Exchange, RoutingKey], [Exchange, Strategy], [Exchange, Topic],
    ];

    private readonly StepGenerator _draw;
    private readonly string[] _rules;

    public RuleGenerator(int seed)
    {
        _draw = new(seed);
        _rules = [.. _draw.OneOf(Themes), .. _draw.OneOf(Themes), .. _draw.OneOf<string[]>([], [Exchange])];
    }

    public Step[] Draw()
    {
        Func<string>[] choices =
        [
            () => Declare(Queue()), () => DeclareExchange(ExchangeName()), Bind, Bind,
            () => $"un{Bind()}", () => $"unbind {_draw.OneOf("x to=b", "y to=a")}",
            SetPolicy, SetPolicy, SetPolicy, () => $"delete-policy {Policy()}", Configure, Configure, Configure,
            Publish, Publish, Publish, Take, Take, Take, () => "wait a",
            () => $"protect {_draw.OneOf("a", "a", "b", "y", ProtectionSteps.All)}",
            () => $"unprotect {_draw.OneOf("a", "b", ProtectionSteps.All)}",
            Remove,
        ];
        string sequence = $"{Declare("a")}; {Declare("b")}; {DeclareExchange("x")}; {DeclareExchange("y")}; "
            + "bind x to=b; bind y to=a; publish a; publish y delay=3600000";
        while (sequence.Count(';') < Length)
            sequence += $"; {_draw.OneOf(choices)()}";
        sequence += $"; publish a repeat; take a reject; {_draw.Maybe(0.3, "delete-schema s protected")}; "
            + _draw.Maybe(0.3, $"claim-topic t {_draw.Maybe(0.5, "protect-first")}");
        return [.. RuleSteps.Parse(sequence).Select(step => new Step(string.Join(' ', step.Words)))];
    }

    private string Queue() => _draw.OneOf("a", "a", "a", "b", "b", "c");

    private string ExchangeName() => _draw.OneOf("x", "y");

    private string Policy() => _draw.OneOf("p", "p", "q", "p operator");

    private string Key() => _draw.Maybe(0.3, "key=b");

    private string Declare(string name)
    {
        string type = _rules.Intersect([DeliveryLimit, Strategy]).Any()
            ? _draw.OneOf("quorum", "quorum", "")
            : _draw.OneOf("", "", "", "quorum", "transient");
        string[] rules = [.. _rules.Where(rule => type == "quorum" || rule is not (DeliveryLimit or Strategy))];
        return $"queue {name} {type} {Settings(rules, 0.35)} {Settings(rules, 0.12, QueueSteps.Declared)}";
    }

    private string DeclareExchange(string name) => $"exchange {name} type={_draw.OneOf("direct", "fanout", "topic")} "
        + $"{_draw.Maybe(name == "y" ? 0.6 : 0.1, "delayed")} {_draw.Maybe(0.2, $"alternate={ExchangeName()}")}";

    private string Bind() =>
        $"bind {ExchangeName()} to={_draw.OneOf("a", "b", "b", "c", ExchangeName())} "
        + _draw.OneOf("", "", "key=b", "key=#");

    private string SetPolicy()
    {
        string name = Policy();
        bool isOperator = name.EndsWith("operator", StringComparison.Ordinal);
        string[] rules = [.. _rules.Where(r => !isOperator || r is not (Exchange or RoutingKey or Strategy or Window))];
        return $"policy {name} {_draw.OneOf("match=a", "match=a", "match=b", "")} {_draw.Maybe(0.3, "priority=1")} "
            + $"{Settings(rules, 0.55)} {_draw.Maybe(isOperator ? 0 : 0.1, $"alternate-exchange={ExchangeName()}")}";
    }

    private string Configure()
    {
        string[] rules = [.. _rules.Where(rule => Values[rule].Configured is not []).DefaultIfEmpty(Ttl)];
        string rule = _draw.OneOf(rules);
        return $"config {Queue()} {rule}={_draw.OneOf([.. Values[rule].Configured, ConfigSteps.Delete])} "
            + _draw.Maybe(0.3, "kafka");
    }

    private string Publish() => _draw.OneOf(
        $"publish {Queue()} {_draw.Maybe(_rules.Contains(Window) ? 0.6 : 0, "repeat")}",
        $"publish {ExchangeName()} {Key()} {_draw.OneOf("", "delay=2500", "delay=3600000")}");

    private string Take() => $"take {Queue()} {_draw.OneOf("", "reject", "reject", "requeue", "requeue")}";

    private string Remove()
    {
        (string queue, string exchange) = (Queue(), ExchangeName());
        return _draw.OneOf(
            $"purge {_draw.OneOf(queue, queue, exchange)}", $"delete-queue {_draw.OneOf(queue, exchange)}",
            $"delete-queue {queue}; {Declare(queue)}", $"delete-exchange {exchange}",
            $"delete-exchange {exchange}; {DeclareExchange(exchange)}");
    }

    private string Settings(string[] rules, double probability, string prefix = "") => string.Join(
        ' ',
        from rule in rules.Distinct()
        where Values[rule].Declared is not []
        select _draw.Maybe(probability, $"{prefix}{rule}={_draw.OneOf(Values[rule].Declared)}"));
}
