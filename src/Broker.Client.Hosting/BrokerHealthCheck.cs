using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Broker.Client.Hosting;

internal sealed class BrokerHealthCheck(
    BrokerClient client, IEnumerable<HandlerStatus> handlers, IEnumerable<IProblemSource> others, TimeSpan timeout)
    : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken token = default)
    {
        HealthStatus failed = context.Registration.FailureStatus;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(token);
        deadline.CancelAfter(timeout);
        HashSet<string> topics;
        try
        {
            var listed = await client.AdminClient.FindTopicsAsync(handlers.SelectMany(at => at.Topics), deadline.Token)
                .ConfigureAwait(false);
            topics = [.. listed.Select(topic => topic.Name)];
        }
        catch (Exception e) when (!token.IsCancellationRequested)
        {
            string cause = e is OperationCanceledException ? $"no response within {timeout}" : e.Message;
            return new(failed, $"the cluster is unavailable: {cause}", e);
        }

        string[] problems =
        [
            .. from handler in handlers
               from problem in handler.Problems(topics)
               select $"handler '{handler.Group}': {problem}",
            .. others.SelectMany(source => source.Problems()),
        ];
        string[] warnings =
        [
            .. from handler in handlers
               from warning in handler.Warnings()
               select $"handler '{handler.Group}': {warning}",
        ];
        return problems.Length + warnings.Length == 0
            ? HealthCheckResult.Healthy()
            : new(problems.Length > 0 ? failed : HealthStatus.Degraded, string.Join("; ", problems.Concat(warnings)));
    }
}
