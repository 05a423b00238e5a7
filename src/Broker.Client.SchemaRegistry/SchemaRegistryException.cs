using System.Net;

namespace Broker.Client.SchemaRegistry;

/// <summary>The registry returned an error, or no usable response.</summary>
public sealed class SchemaRegistryException(string message, Exception? inner = null)
    : BrokerException(message, inner), IClassifiedException
{
    /// <summary>The status of the error response. Null if there was none, as after a timeout or a TLS error.</summary>
    public HttpStatusCode? StatusCode { get; init; }

    /// <summary>The registry's <c>error_code</c>, or 0. See <see cref="SchemaErrorCodes"/>.</summary>
    public int ErrorCode { get; init; }

    /// <summary>The registry's own message, without the request.</summary>
    public string? Detail { get; init; }

    /// <summary>Whether the same call may succeed later. The client has already retried it until its timeout.</summary>
    public bool IsTransient { get; init; }

    BrokerError IClassifiedException.Error =>
        new(IsTransient, IsOutcomeUnknown: StatusCode is null or >= HttpStatusCode.InternalServerError);
}
