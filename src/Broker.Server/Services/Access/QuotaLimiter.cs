using Broker.Model.Quotas;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Services.Access;

/// <summary>
/// Tracks usage against client quotas on this broker. Each quota is a token bucket that holds one second's worth and
/// may go into debt; the throttle time is the time until the debt is paid. Adapters enforce it. Thread-safe.
/// </summary>
internal sealed class QuotaLimiter(IClusterView cluster, TimeProvider time, long affordableBuckets = long.MaxValue)
{
    public const int MaxNameLength = 512;

    /// <summary>Clients choose their ids, so beyond this many buckets the clients of a default share one.</summary>
    public const int MaxBuckets = 10_000;

    private const string Default = QuotaEntity.Default;
    private const double BurstSeconds = 1;
    private const double MaxThrottleSeconds = 60;

    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<(QuotaEntity, string), ClientQuota> _quotas = [];
    private readonly Dictionary<(QuotaEntity, string), Bucket> _buckets = [];
    private readonly Dictionary<string, (long Count, TimeSpan Time)> _throttled = new()
    {
        [ClientQuota.ProducerByteRate] = default,
        [ClientQuota.ConsumerByteRate] = default,
        [ClientQuota.RequestPercentage] = default,
        [ClientQuota.ConnectionCreationRate] = default,
    };

    private object? _source;
    private double _nextSweep;

    public TimeProvider Time => time;

    /// <summary>False while the cluster has no quotas, so that callers can skip measuring.</summary>
    public bool IsActive => !cluster.Image.Access.Quotas.IsEmpty;

    /// <summary>The caller's limit, or null if it has none.</summary>
    public double? LimitOf(in CallContext call, string key)
    {
        lock (_gate)
            return Find(call, key)?.Value;
    }

    /// <summary>Records usage, and returns how long the caller must now pause.</summary>
    /// <param name="amount">Bytes, or for request time hundredths of a second.</param>
    public TimeSpan Charge(in CallContext call, string key, double amount)
    {
        lock (_gate)
        {
            if (Find(call, key) is not { } quota)
                return TimeSpan.Zero;

            Bucket bucket = BucketOf(quota, new QuotaEntity(
                quota.Entity.User is null ? null : call.Principal.Name,
                quota.Entity.ClientId is null ? null : call.ClientId[..Math.Min(call.ClientId.Length, MaxNameLength)]));
            bucket.Tokens -= amount;

            // A pause of the broker, such as a garbage collection, must not lock a client out for long.
            if (key == ClientQuota.RequestPercentage)
                bucket.Tokens = Math.Max(bucket.Tokens, -quota.Value * BurstSeconds);
            return amount > 0 && bucket.Tokens < 0 ? Throttle(key, bucket.Delay) : bucket.Delay;
        }
    }

    /// <summary>How long a new connection must wait. Null if that would exceed a second: close it instead.</summary>
    public TimeSpan? ChargeConnection(string address)
    {
        lock (_gate)
        {
            if (Find([new(Ip: address), new(Ip: Default)], ClientQuota.ConnectionCreationRate) is not { } quota)
                return TimeSpan.Zero;

            Bucket bucket = BucketOf(quota, new QuotaEntity(Ip: address));
            if (bucket.Tokens - 1 < -quota.Value * BurstSeconds)
            {
                Throttle(quota.Key, TimeSpan.Zero);
                return null;
            }

            return --bucket.Tokens < 0 ? Throttle(quota.Key, bucket.Delay) : TimeSpan.Zero;
        }
    }

    /// <summary>How often each kind of quota was exceeded, and the sum of the throttle times.</summary>
    public IEnumerable<(string Quota, long Count, TimeSpan Time)> Throttling()
    {
        lock (_gate)
            return [.. _throttled.Select(each => (each.Key, each.Value.Count, each.Value.Time))];
    }

    private TimeSpan Throttle(string key, TimeSpan delay)
    {
        (long count, TimeSpan total) = _throttled.GetValueOrDefault(key);
        _throttled[key] = (count + 1, total + delay);
        return delay;
    }

    /// <summary>The most specific quota, in Kafka's order of precedence.</summary>
    private ClientQuota? Find(in CallContext call, string key)
    {
        (string user, string former, string client) = (call.Principal.Name, call.Principal.FormerName, call.ClientId);
        if (former != user && Find(
            [new(user, client), new(former, client), new(user, Default), new(former, Default), new(user), new(former)],
            key) is { } own)
        {
            return own;
        }

        return Find(
            [
                new(user, client), new(user, Default), new(user),
                new(Default, client), new(Default, Default), new(Default),
                new(null, client), new(null, Default),
            ],
            key);
    }

    private ClientQuota? Find(ReadOnlySpan<QuotaEntity> candidates, string key)
    {
        if (cluster.Image.Access.Quotas is var current && !ReferenceEquals(current, _source))
        {
            _source = current;
            _quotas.Clear();
            foreach (ClientQuota quota in current)
            {
                string? address = quota.Entity.Ip is { } ip ? ClientAddress.Normalize(ip) ?? ip : null;
                _quotas[(quota.Entity with { Ip = address }, quota.Key)] = quota;
            }
        }

        foreach (QuotaEntity entity in candidates)
        {
            if (_quotas.TryGetValue((entity, key), out ClientQuota? quota))
                return quota;
        }

        return null;
    }

    private Bucket BucketOf(ClientQuota quota, QuotaEntity owner)
    {
        double now = time.GetElapsedTime(_start).TotalSeconds;
        if (now >= _nextSweep)
            Sweep(now);
        if (_buckets.Count >= Math.Min(MaxBuckets, affordableBuckets) && !_buckets.ContainsKey((owner, quota.Key)))
            owner = quota.Entity;
        if (!_buckets.TryGetValue((owner, quota.Key), out Bucket? bucket))
            _buckets.Add((owner, quota.Key), bucket = new Bucket());
        bucket.Rate = quota.Value;
        bucket.Refill(now);
        return bucket;
    }

    /// <summary>Drops full buckets, which behave like new ones.</summary>
    private void Sweep(double now)
    {
        _nextSweep = now + BurstSeconds;
        foreach (((QuotaEntity, string) key, Bucket bucket) in _buckets)
        {
            bucket.Refill(now);
            if (bucket.Tokens >= bucket.Rate * BurstSeconds)
                _buckets.Remove(key);
        }
    }

    private sealed class Bucket
    {
        private double _refilledAt;

        public double Rate { get; set; }

        public double Tokens { get; set; } = double.PositiveInfinity;

        public TimeSpan Delay => TimeSpan.FromSeconds(Math.Clamp(-Tokens / Rate, 0, MaxThrottleSeconds));

        public void Refill(double now) =>
            (Tokens, _refilledAt) = (Math.Min(Tokens + ((now - _refilledAt) * Rate), Rate * BurstSeconds), now);
    }
}
