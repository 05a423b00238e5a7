using Broker.Chaos.Checkers.Cluster;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Reports.Charts;

/// <summary>
/// A lane for each key: its leaders, and below them the periods in which no write was acknowledged.
/// </summary>
internal static class LeaderLanes
{
    private const int MaxKeys = 24;
    private const int Colours = 5;
    private const double Lane = 15;
    private const double Bar = 9;
    private const double Mark = 3;
    private const double LastEntryWidth = 170;

    private static readonly TimeSpan MinOutage = TimeSpan.FromMilliseconds(250);

    public static void Draw(Drawing drawing, History history, long duration)
    {
        var keys = history.Logs.Keys.Take(MaxKeys).ToList();
        if (keys.Count == 0)
        {
            return;
        }

        drawing.Top += 16;
        Legend(drawing, history);
        Dictionary<int, double> lanes = [];
        foreach (int key in keys)
        {
            drawing.Label("tick end", drawing.Left - 8, drawing.Top + Bar, $"key {key}");
            drawing.Box("lane", drawing.Left, Drawing.Right - drawing.Left, drawing.Top, Bar);
            lanes.Add(key, drawing.Top);
            drawing.Top += Lane;
        }

        DrawLeaders(drawing, history, duration, lanes);
        foreach (Outage outage in Outages.Of(history).Where(outage => outage.Length > MinOutage))
        {
            if (lanes.TryGetValue(outage.Key, out double top))
            {
                drawing.Bar(
                    "outage", outage.From, outage.To, top + Bar, Mark,
                    $"key {outage.Key}: nothing acknowledged for {Text.Of(outage.Length)} " +
                    $"from {Text.Clock(outage.From)}");
            }
        }

        if (history.Logs.Count > MaxKeys)
        {
            drawing.Label("key", drawing.Left, drawing.Top + 10, $"and {history.Logs.Count - MaxKeys} more keys");
            drawing.Top += Lane;
        }
    }

    private static void DrawLeaders(Drawing drawing, History history, long duration, Dictionary<int, double> lanes)
    {
        Dictionary<int, (int Broker, long Since)> leading = [];
        foreach (Operation report in history.Operations.Where(operation => operation.Value is Leaders))
        {
            var now = ((Leaders)report.Value).ByKey;
            foreach ((int key, double top) in lanes)
            {
                int? broker = now.TryGetValue(key, out int leader) ? leader : null;
                if (leading.TryGetValue(key, out var before) && before.Broker != broker)
                {
                    DrawLeader(drawing, key, before.Broker, before.Since, report.Time, top);
                    leading.Remove(key);
                }

                if (broker is { } known)
                {
                    leading.TryAdd(key, (known, report.Time));
                }
            }
        }

        foreach ((int key, (int broker, long since)) in leading)
        {
            DrawLeader(drawing, key, broker, since, duration, lanes[key]);
        }
    }

    private static void DrawLeader(Drawing drawing, int key, int broker, long from, long to, double top) => drawing.Bar(
        Style(broker), from, to, top, Bar, $"key {key}: broker {broker} from {Text.Clock(from)} to {Text.Clock(to)}");

    private static void Legend(Drawing drawing, History history)
    {
        var brokers = history.Operations.Select(operation => operation.Value).OfType<Leaders>()
            .SelectMany(leaders => leaders.ByKey.Values).Distinct().Order().ToList();
        drawing.Label("name", 0, drawing.Top + 9, "leaders");
        double x = drawing.Left;
        foreach (int broker in brokers)
        {
            drawing.Box(Style(broker), x, 14, drawing.Top, Bar);
            drawing.Label("key", x + 20, drawing.Top + Bar, $"broker {broker}");
            x += 90;
            if (x + LastEntryWidth > Drawing.Width)
                (x, drawing.Top) = (drawing.Left, drawing.Top + Lane);
        }

        drawing.Box("outage", x, 14, drawing.Top + Bar / 2, Mark);
        drawing.Label("key", x + 20, drawing.Top + Bar, "nothing acknowledged");
        drawing.Top += 22;
    }

    private static string Style(int broker) => $"broker{Math.Abs(broker - 1) % Colours + 1}";
}
