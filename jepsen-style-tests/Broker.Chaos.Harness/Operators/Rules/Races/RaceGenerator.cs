using static Broker.Chaos.Harness.Operators.Rules.DisplayedRules;

namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>
/// Draws a sequence with races from a seed alone. It mixes single changes with situations that take several steps to
/// reach. They all use the same few names, so each meets what the earlier ones have left.
/// </summary>
internal sealed class RaceGenerator(int seed)
{
    private const int Situations = 9;

    private readonly StepGenerator _draw = new(seed);

    /// <summary>A third of the seeds have no faults. Every count is then known, so the model is strictest.</summary>
    private readonly double _faults = seed % 3 * 0.25;

    public static string[] Queues { get; } = ["a", "b", "c"];

    /// <summary>Publishers use x and the delayed y. Dead letters mostly use z.</summary>
    public static string[] Exchanges { get; } = ["x", "y", "z"];

    public string Draw()
    {
        Func<string>[] choices = [Delete, Delete, Delete, Change, Change, Change, FillTeam, Loop, Expire, Delay];
        string setup = Together(
            ["exchange x", "exchange y delayed", "exchange z", .. Queues.Select(queue => Declare(queue, Rules()))]);
        return string.Join("; ", [setup, .. Enumerable.Range(0, Situations).Select(_ => _draw.OneOf(choices)())]);
    }

    /// <summary>Makes one round of all the steps.</summary>
    private static string Together(params string[] steps) => string.Join("; ", steps
        .SelectMany(each => each.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        .Select((step, i) => i == 0 ? step : $"{step} {RaceSteps.Overlap}"));

    /// <summary>A round with traffic around a queue, and perhaps a fault.</summary>
    private string Race(string queue, params string[] steps) => Together(
    [
        .. steps, Traffic(queue), _draw.Maybe(0.5, Traffic(queue)), _draw.Maybe(0.3, Traffic(Queue())),
        _draw.Maybe(_faults, Fault(queue)),
    ]);

    private string Queue() => _draw.OneOf(Queues);

    private string Other(string queue) => _draw.OneOf([.. Queues.Except([queue])]);

    private string At() => $"at={_draw.OneOf(0, 0, 5, 10, 20, 40, 80, 150)}";

    private string Traffic(string queue) => _draw.OneOf(
        Publish(queue), Publish(queue), Publish(_draw.OneOf("x", "x", "y")), $"produce {queue} {At()}",
        $"take {queue} {_draw.OneOf("", "reject", "reject", "requeue")} {At()}", $"take {Other(queue)} reject {At()}");

    private string Publish(string name) =>
        $"publish {name} {_draw.Maybe(0.7, "mandatory")} {_draw.Maybe(name == "y" ? 0.8 : 0, "delay=700")} "
        + $"count={_draw.OneOf(1, 4, 8)} every={_draw.OneOf(0, 10, 30, 200)} {At()}";

    /// <summary>The longer ones outlast the election timeout and a broker's session.</summary>
    private string Fault(string queue) =>
        $"{FaultSteps.NameOf(_draw.OneOf(Enum.GetValues<InjectedFault>()))} ms={_draw.OneOf(100, 2500, 2500, 10000)} "
        + $"{_draw.OneOf($"of={queue}", $"of={queue}", $"of={FaultSteps.Metadata}", "")} {At()}";

    private string Declare(string queue, string rules) =>
        $"queue {queue} {rules}; {string.Join("; ", Exchanges.Select(x => _draw.Maybe(0.55, $"bind {x} to={queue}")))}";

    /// <summary>Few queues have a rule that discards. A fault would excuse any loss of a transient queue.</summary>
    private string Rules() => _draw.OneOf(
        _faults > 0 ? "" : "transient", _faults > 0 ? "" : $"transient {Exchange}=z", "", "quorum",
        $"{Exchange}=z", $"quorum {Exchange}=z {Strategy}=at-least-once", $"{Length}=5 {Overflow}=reject-publish",
        $"{Ttl}=1500 {Exchange}=z", $"quorum {DeliveryLimit}=1 {Exchange}=z");

    /// <summary>Sends a queue's dead letters to another queue, directly or through an exchange.</summary>
    private string Route(string from, string exchange, string to) => _draw.OneOf(
        $"config {from} {Topic}={to}",
        $"config {from} {Topic}=; policy {from} match={from} priority=1 {Exchange}={exchange}; "
            + $"unbind {exchange} to={from}; bind {exchange} to={to}");

    private string Delete()
    {
        (string queue, bool ifEmpty) = (Queue(), _draw.OneOf(true, true, false));
        string deletion = $"delete-queue {queue} {(ifEmpty ? RemovalSteps.IfEmpty : "")} {At()}";
        string declaration = Declare(queue, Rules());
        string setup = ifEmpty ? $"take {queue} all" : Publish(queue);
        if (_draw.OneOf(true, false, false))
        {
            string source = Other(queue);
            setup = Together(setup, Route(source, "z", queue), $"publish {source}");
            deletion += $"; take {source} reject {At()}";
        }

        return $"{setup}; " + _draw.OneOf(
            Race(queue, deletion, declaration), $"{Race(queue, deletion)}; {Together(declaration)}");
    }

    private string Change()
    {
        (string queue, string exchange) = (Queue(), _draw.OneOf(Exchanges));
        string policy = _draw.OneOf(
            $"{Ttl}=200", $"{Ttl}=200 {Exchange}=z", $"{Exchange}={_draw.OneOf("z", "x", "missing")}",
            $"{Length}=2 {Exchange}=z", $"{Length}=2 {Overflow}=reject-publish");
        string config = _draw.OneOf(
            $"{Length}={_draw.OneOf(-1, 2)}", $"{Ttl}={_draw.OneOf(0, 200)}",
            $"{Topic}={_draw.OneOf(Other(queue), RuleView.Sink, "")}");
        string change = _draw.OneOf(
            $"bind {exchange} to={queue}", $"unbind {exchange} to={queue}", $"unbind {exchange} to={queue}",
            $"policy p match={queue} {policy}", $"policy p match={queue} {policy}", "delete-policy p",
            $"config {queue} {config}", $"config {queue} {config}", $"purge {queue}",
            $"delete-exchange {exchange}; exchange {exchange} {(exchange == "y" ? "delayed" : "")}; "
                + $"bind {exchange} to={queue}");
        return $"{Publish(queue)}; {Race(queue, $"{change} {At()}", _draw.Maybe(0.4, $"take {queue} reject {At()}"))}";
    }

    private string FillTeam()
    {
        (string queue, string exchange) = (Queue(), _draw.OneOf(Exchanges));
        return $"{Together($"bind {exchange} to={queue}", $"publish {queue}")}; "
            + $"{Race(queue, $"limit-team {queue}", $"wait {queue}")}; {Race(Other(queue), Publish(exchange))}; "
            + _draw.Maybe(0.8, Race(queue, $"lift-team {queue} {At()}"));
    }

    /// <summary>A delayed retry: one queue's rejected messages wait in another, whose TTL sends them back.</summary>
    private string Loop()
    {
        string work = Queue();
        string later = Other(work);
        string setup = Together(
            $"take {work} all", $"queue {work}", $"queue {later}", Route(work, "z", later), Route(later, "x", work),
            $"config {later} {Ttl}=200", _draw.Maybe(0.5, $"dlq {work}; dlq {later}"));
        return $"{setup}; publish {work} count=2; {Race(work, $"retry {work} times={_draw.OneOf(10, 18, 24)}")}; "
            + _draw.Maybe(0.7, $"config {later} {Ttl}=0");
    }

    /// <summary>A queue expires while messages arrive, and perhaps while its dead letters have no target.</summary>
    private string Expire()
    {
        string queue = Queue();
        string rules = $"quorum {Expires}=4000 {Exchange}={_draw.OneOf("z", "missing")} {Strategy}=at-least-once";
        return $"{Together($"delete-queue {queue}", Declare(queue, rules))}; publish {queue}; take {queue} reject; "
            + $"{Race(Other(queue), $"publish {queue} mandatory count=40 every=170")}; "
            + Together(Declare(queue, Rules()));
    }

    private string Delay() => Race(Queue(), Publish("y"), _draw.Maybe(0.6, "produce y"));
}
