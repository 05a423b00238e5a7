using System.Text.Json.Serialization.Metadata;

namespace Broker.Protocol.Admin;

/// <summary>
/// The contract of one admin operation. The <see cref="ApiKey.Admin"/> API carries its request and response as JSON.
/// Readers ignore unknown properties, so a request that an older broker must not misread needs a new operation.
/// </summary>
/// <param name="name">Part of the protocol, so it never changes.</param>
internal sealed class AdminOperation<TRequest, TResponse>(
    string name, JsonTypeInfo<TRequest> request, JsonTypeInfo<TResponse> response)
    where TRequest : class
    where TResponse : class
{
    public string Name => name;

    public JsonTypeInfo<TRequest> Request => request;

    public JsonTypeInfo<TResponse> Response => response;

    /// <summary>Whether a client may send the request again after a timeout or a lost connection.</summary>
    public bool IsIdempotent { get; init; }

    /// <summary>Returns the request to send after an attempt whose outcome is unknown.</summary>
    public Func<TRequest, TRequest> AsRetry { get; init; } = same => same;

    /// <summary>One of the <see cref="AdminLimits"/>.</summary>
    internal int MaxRequestBytes { get; init; } = AdminLimits.RequestBytes;
}
