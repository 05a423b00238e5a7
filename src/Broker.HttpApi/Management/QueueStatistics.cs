using System.Globalization;
using System.Text.Json.Nodes;
using Broker.HttpApi.Statistics;
using Broker.Metadata;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Monitoring;

namespace Broker.HttpApi.Management;

/// <summary>The statistics of queues for one request. A figure that was not measured is left out.</summary>
internal sealed class QueueStatistics(ManagementCall call)
{
    private static readonly (string Name, JobStep Step)[] Steps =
        [("publish", JobStep.Published), ("deliver_get", JobStep.Delivered), ("ack", JobStep.Accepted)];

    private static readonly (string Name, Func<LengthSample, long> Of)[] Lengths =
    [
        ("messages", each => each.Ready + each.Unacknowledged + each.DeadLetters),
        ("messages_ready", each => each.Ready), ("messages_unacknowledged", each => each.Unacknowledged),
    ];

    private readonly QueueRateHistory _counters = call.Api.Resolve<LagSampler>().Rates;
    private readonly Dictionary<QueueCounter, double>? _rates = call.Api.Resolve<LagSampler>().Rates.Latest();
    private readonly long _now = call.Api.Services.Time.GetUtcNow().ToUnixTimeMilliseconds();
    private readonly long? _ageMs = MillisecondsOf(call, "lengths_age");
    private readonly long? _stepMs = MillisecondsOf(call, "lengths_incr");

    /// <summary>The sum, or null if a queue that still exists did not report.</summary>
    public static QueueDepth? TotalOf(ManagementCall call, QueueSurvey survey, IEnumerable<QueueDefinition> queues)
    {
        QueueDepth?[] depths =
        [
            .. from queue in queues
               where call.Api.Services.Cluster.Image.FindQueue(queue.VirtualHost, queue.Name) is not null
               select survey.DepthOf(queue),
        ];
        return depths.Contains(null) ? null : QueueDepth.Sum(depths!);
    }

    public JsonObject AddTo(JsonObject json, QueueDefinition queue, QueueDepth? depth)
    {
        if (depth is not null && call.Api.Services.Cluster.Image.FindQueue(queue.VirtualHost, queue.Name) is { } found)
        {
            json.With("messages_dlx", depth.PendingDeadLetters);
            LengthSample[] samples = call.Api.Resolve<LengthHistory>()
                .Add(found.Id, new(_now, depth.Ready, depth.Unacknowledged, depth.PendingDeadLetters));
            foreach ((string name, Func<LengthSample, long> length) in Lengths)
                json[$"{name}_details"] = DetailsOf(samples, length);
        }

        if (_rates is null || queue.Topic is not { } topic)
            return json;
        JsonObject flow = [];
        foreach ((string name, JobStep step) in Steps)
        {
            flow[name] = _counters.TotalOf(new(step, topic, step == JobStep.Published ? null : topic));
            flow[$"{name}_details"] =
                new JsonObject { ["rate"] = Math.Round(_rates.GetValueOrDefault(new(step, topic, topic)), 1) };
        }

        return json.With("message_stats", flow);
    }

    private static long? MillisecondsOf(ManagementCall call, string parameter) => call.Query(parameter) switch
    {
        null => null,
        var text when int.TryParse(text, CultureInfo.InvariantCulture, out int seconds) && seconds > 0 =>
            seconds * 1000L,
        _ => throw ManagementErrors.Invalid($"'{parameter}' must be a positive number of seconds"),
    };

    /// <param name="samples">Newest first.</param>
    private JsonObject DetailsOf(LengthSample[] samples, Func<LengthSample, long> length)
    {
        JsonObject details = new JsonObject().With("rate", RateSince(samples.ElementAtOrDefault(1)));
        if (_ageMs is null || _stepMs is null)
            return details;
        List<LengthSample> shown = [];
        foreach (LengthSample sample in samples.TakeWhile(each => _now - each.Time <= _ageMs))
        {
            if (shown is [] || shown[^1].Time - sample.Time >= _stepMs)
                shown.Add(sample);
        }

        return details.With("avg", Math.Round(shown.Average(length), 1))
            .With("avg_rate", RateSince(shown.Count > 1 ? shown[^1] : null))
            .With("samples", new JsonArray(
                [.. shown.Select(each => new JsonObject { ["sample"] = length(each), ["timestamp"] = each.Time })]));

        double? RateSince(LengthSample? earlier) => earlier is null
            ? null
            : Math.Round((length(samples[0]) - length(earlier)) * 1000.0 / (_now - earlier.Time), 1);
    }
}
