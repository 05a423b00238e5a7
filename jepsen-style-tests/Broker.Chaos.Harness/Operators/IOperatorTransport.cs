using Broker.Model;
using Broker.Protocol;

namespace Broker.Chaos.Harness.Operators;

/// <summary>All that differs between simulated and real brokers.</summary>
internal interface IOperatorTransport
{
    TimeProvider Time { get; }

    /// <summary>The operator drains the last one, so no other client may.</summary>
    IReadOnlyList<BrokerId> Brokers { get; }

    /// <summary>Makes one attempt. Returns null if there is no response.</summary>
    /// <param name="lane">Lanes have separate connections, so that they do not delay each other.</param>
    Task<TResponse?> SendAsync<TResponse>(int lane, BrokerId broker, IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new();

    /// <summary>Adds a JSON schema for integers to a subject, and returns its id. Null without a registry.</summary>
    /// <exception cref="RetryException">The registry is unavailable.</exception>
    Task<int?> RegisterAsync(string subject);

    Task DeleteSubjectsAsync(string prefix);

    /// <summary>Starts faults as this broker receives a change, unless the cluster has its own nemesis.</summary>
    void InjectFault(BrokerId broker);

    void Log(string line);
}
