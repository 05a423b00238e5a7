using Broker.Model;

namespace Broker.HttpApi.Errors;

/// <summary>Ends a request with an RFC 9457 problem details response.</summary>
/// <param name="status">The HTTP status.</param>
/// <param name="code">A stable name for programs, such as <c>INVALID_REQUEST</c>.</param>
/// <param name="detail">The cause.</param>
/// <param name="remedy">What the caller can do about it.</param>
internal sealed class ProblemException(int status, string code, string detail, string remedy) : Exception(detail)
{
    /// <summary>The HTTP status.</summary>
    public int Status => status;

    /// <summary>A stable name for programs.</summary>
    public string Code => code;

    /// <summary>What the caller can do about it.</summary>
    public string Remedy => remedy;

    internal ErrorCause? Cause { get; init; }

    internal TimeSpan? RetryAfter { get; init; }

    internal IReadOnlyList<ItemResult>? Results { get; init; }

    internal static ProblemException Invalid(string detail, string remedy) =>
        new(400, "INVALID_REQUEST", detail, remedy);

    internal static ProblemException TooLarge(string detail) =>
        new(413, "REQUEST_TOO_LARGE", detail, "Split it into smaller requests.");

    internal static ProblemException Overloaded(string detail) =>
        new(429, "OVERLOADED", detail, "Retry shortly, send fewer requests at once, or use another broker.")
        {
            RetryAfter = TimeSpan.FromSeconds(1),
        };
}
