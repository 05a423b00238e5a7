using System.Runtime.CompilerServices;
using Broker.Client.Telemetry;
using Microsoft.Extensions.Logging;

namespace Broker.Client;

/// <summary>Validation that the option records share. Errors name the option.</summary>
internal static class OptionChecks
{
    public static void Defined<T>(T value, [CallerArgumentExpression(nameof(value))] string? name = null)
        where T : struct, Enum
    {
        if (!Enum.IsDefined(value))
            throw new ArgumentOutOfRangeException(name, value, $"use one of {string.Join(", ", Enum.GetNames<T>())}");
    }

    /// <summary>The configuration binder reads <c>5</c> as five days, which is hardly ever meant.</summary>
    public static void WarnIfDays(
        ILogger log, TimeSpan value, [CallerArgumentExpression(nameof(value))] string name = "")
    {
        if (value.Days > 0 && value.Ticks % TimeSpan.TicksPerDay == 0)
            log.DurationInDays(name, value.Days);
    }

    /// <summary>A duration that fits the protocol's 32-bit milliseconds.</summary>
    public static void Duration(TimeSpan value, [CallerArgumentExpression(nameof(value))] string? name = null)
    {
        if (value < TimeSpan.FromMilliseconds(1) || value > TimeSpan.FromDays(24))
            throw new ArgumentOutOfRangeException(name, value, "use 1 ms to 24 days; in configuration, hh:mm:ss");
    }
}
