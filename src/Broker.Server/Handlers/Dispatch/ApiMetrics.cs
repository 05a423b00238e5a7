using System.Diagnostics.Metrics;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>The request metrics of one API.</summary>
internal sealed class ApiMetrics
{
    private readonly Counter<long> _requestBytes;
    private readonly Counter<long> _responseBytes;
    private readonly Counter<long> _errors;
    private readonly Histogram<double> _duration;
    private readonly KeyValuePair<string, object?> _broker;
    private readonly KeyValuePair<string, object?> _api;

    public ApiMetrics(Meter meter, BrokerId broker, ApiKey key)
    {
        _broker = new("broker", broker.Value);
        _api = new("api", NameOf(key));
        _requestBytes = meter.CreateCounter<long>("broker.request.size", "By", "Bytes of requests, by API.");
        _responseBytes = meter.CreateCounter<long>("broker.response.size", "By", "Bytes of responses, by API.");
        _errors = meter.CreateCounter<long>("broker.request.errors", null, "Errors in responses, by API and code.");
        _duration = meter.CreateHistogram<double>(
            "broker.request.duration",
            "s",
            "Time from request to response, by API.",
            advice: new InstrumentAdvice<double>
            {
                HistogramBucketBoundaries =
                    [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30],
            });
    }

    public void Answered(TimeSpan took, int requestBytes, int responseBytes)
    {
        _requestBytes.Add(requestBytes, _broker, _api);
        _responseBytes.Add(responseBytes, _broker, _api);
        _duration.Record(took.TotalSeconds, _broker, _api);
    }

    public void CountError(ErrorCode error) => _errors.Add(1, _broker, _api, new("error", error.ToString()));

    /// <summary>Key 74 has two names, and which one <c>ToString</c> returns changes as keys are added.</summary>
    public static string NameOf(ApiKey key) =>
        key == ApiKey.ListConfigResources ? nameof(ApiKey.ListConfigResources) : key.ToString();
}
