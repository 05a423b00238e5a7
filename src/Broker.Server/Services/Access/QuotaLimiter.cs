using System.Collections.Concurrent;
using Broker.Metadata;
using Broker.Model.Quotas;
using Broker.Server.Budgets;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Services.Access;

/// <summary>
/// Tracks usage against client quotas on this broker. Each quota is a token bucket that holds a burst's worth and
/// may go into debt; the throttle time is the time until the debt is paid. Adapters enforce it. Thread-safe:
/// a request locks only its bucket, unless it creates one or is throttled.
/// </summary>
internal sealed class QuotaLimiter(IClusterView cluster, TimeProvider time, long affordableBuckets = long.MaxValue)
{
    public const int MaxNameLength = 512;

    /// <summary>
    /// Clients choose their ids, so the buckets are limited. Beyond this many, generated ids with the same stem share a
    /// bucket. Beyond 25% more, all further clients of a default quota share one.
    /// </summary>
    public const int MaxBuckets = 10_000;

    private const string Default = QuotaEntity.Default;
    private const double BurstSeconds = 1;
    private const double MutationBurstSeconds = 11;
    private const double MaxThrottleSeconds = 60;

    private readonly Lock _gate = new();
    private readonly long _start = time.GetTimestamp();
    private readonly ConcurrentDictionary<(QuotaEntity, string), Bucket> _buckets = [];
    private readonly Dictionary<string, (long Count, TimeSpan Time)> _throttled = new()
    {
        [ClientQuota.ProducerByteRate] = default,
        [ClientQuota.ConsumerByteRate] = default,
        [ClientQuota.RequestPercentage] = default,
        [ClientQuota.ControllerMutationRate] = default,
        [ClientQuota.ConnectionCreationRate] = default,
    };

    private volatile QuotaIndex _index = new(null, []);
    private int _bucketCount;
    private double _nextSweep;

    public TimeProvider Time => time;

    /// <summary>False while the cluster has no quotas, so that callers can skip measuring.</summary>
    public bool IsActive => !cluster.Image.Access.Quotas.IsEmpty;

    /// <summary>The caller's limit, or null if it has none.</summary>
    public double? LimitOf(in CallContext call, string key) => Find(call, key)?.Value;

    /// <summary>What the caller may use before it is in debt. Infinite without a quota.</summary>
    public double CreditOf(in CallContext call, string key)
    {
        if (Find(call, key) is not { } quota)
            return double.PositiveInfinity;

        Bucket bucket = EnterBucket(quota, OwnerOf(call, quota));
        double credit = bucket.Tokens;
        bucket.Gate.Exit();
        return credit;
    }

    /// <summary>Records usage, and returns how long the caller must now pause.</summary>
    /// <param name="amount">Bytes, partitions, or for request time hundredths of a second.</param>
    public TimeSpan Charge(in CallContext call, string key, double amount)
    {
        if (Find(call, key) is not { } quota)
            return TimeSpan.Zero;

        Bucket bucket = EnterBucket(quota, OwnerOf(call, quota));
        bucket.Tokens -= amount;

        // A pause of the broker, such as a garbage collection, must not lock a client out for long.
        if (key == ClientQuota.RequestPercentage)
            bucket.Tokens = Math.Max(bucket.Tokens, -quota.Value * BurstSeconds);
        (bool isThrottled, TimeSpan delay) = (amount > 0 && bucket.Tokens < 0, bucket.Delay);
        bucket.Gate.Exit();
        return isThrottled ? Throttle(key, delay) : delay;
    }

    /// <summary>How long a new connection must wait. Null if that would exceed a second: close it instead.</summary>
    public TimeSpan? ChargeConnection(string address)
    {
        if (Find([new(Ip: address), new(Ip: Default)], ClientQuota.ConnectionCreationRate) is not { } quota)
            return TimeSpan.Zero;

        Bucket bucket = EnterBucket(quota, new QuotaEntity(Ip: address));
        bool isRefused = bucket.Tokens - 1 < -quota.Value * BurstSeconds;
        bool isThrottled = isRefused || --bucket.Tokens < 0;
        TimeSpan? delay = isRefused ? null : bucket.Delay;
        bucket.Gate.Exit();
        if (isThrottled)
            Throttle(quota.Key, delay ?? TimeSpan.Zero);
        return delay;
    }

    /// <summary>How often each kind of quota was exceeded, and the sum of the throttle times.</summary>
    public IEnumerable<(string Quota, long Count, TimeSpan Time)> Throttling()
    {
        lock (_gate)
            return [.. _throttled.Select(each => (each.Key, each.Value.Count, each.Value.Time))];
    }

    private static QuotaEntity OwnerOf(in CallContext call, ClientQuota quota) => new(
        quota.Entity.User is null ? null : call.Principal.Name,
        quota.Entity.ClientId is null ? null : call.ClientId[..Math.Min(call.ClientId.Length, MaxNameLength)]);

    private TimeSpan Throttle(string key, TimeSpan delay)
    {
        lock (_gate)
        {
            (long count, TimeSpan total) = _throttled.GetValueOrDefault(key);
            _throttled[key] = (count + 1, total + delay);
        }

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
        QuotaIndex index = _index;
        if (cluster.Image.Access.Quotas is var current && !ReferenceEquals(current, index.Source))
        {
            index = new QuotaIndex(current, []);
            foreach (ClientQuota quota in current)
            {
                string? address = quota.Entity.Ip is { } ip ? ClientAddress.Normalize(ip) ?? ip : null;
                index.Quotas[(quota.Entity with { Ip = address }, quota.Key)] = quota;
            }

            _index = index;
        }

        foreach (QuotaEntity entity in candidates)
        {
            if (index.Quotas.TryGetValue((entity, key), out ClientQuota? quota))
                return quota;
        }

        return null;
    }

    /// <summary>Returns the bucket refilled and locked. The caller exits its gate.</summary>
    private Bucket EnterBucket(ClientQuota quota, QuotaEntity owner)
    {
        double now = time.GetElapsedTime(_start).TotalSeconds;
        if (now >= Volatile.Read(ref _nextSweep))
            Sweep(now);
        while (true)
        {
            if (!_buckets.TryGetValue((owner, quota.Key), out Bucket? bucket))
                bucket = AddBucket(quota, owner);
            bucket.Gate.Enter();
            if (!bucket.IsDropped)
            {
                bucket.Rate = quota.Value;
                bucket.Refill(now);
                return bucket;
            }

            bucket.Gate.Exit();
        }
    }

    private Bucket AddBucket(ClientQuota quota, QuotaEntity owner)
    {
        lock (_gate)
        {
            long limit = Math.Min(MaxBuckets, affordableBuckets);
            if (_bucketCount >= limit && owner.ClientId is { } id && !_buckets.ContainsKey((owner, quota.Key)))
                owner = owner with { ClientId = FairShare.OwnerOf(id) };
            if (_bucketCount >= limit + (limit / 4) && !_buckets.ContainsKey((owner, quota.Key)))
                owner = quota.Entity;
            if (_buckets.TryGetValue((owner, quota.Key), out Bucket? bucket))
                return bucket;
            _bucketCount++;
            return _buckets[(owner, quota.Key)] =
                new Bucket(quota.Key == ClientQuota.ControllerMutationRate ? MutationBurstSeconds : BurstSeconds);
        }
    }

    /// <summary>Drops full buckets, which behave like new ones.</summary>
    private void Sweep(double now)
    {
        lock (_gate)
        {
            if (now < _nextSweep)
                return;
            Volatile.Write(ref _nextSweep, now + BurstSeconds);
            foreach (((QuotaEntity, string) key, Bucket bucket) in _buckets)
            {
                lock (bucket.Gate)
                {
                    bucket.Refill(now);
                    bucket.IsDropped = bucket.Tokens >= bucket.Capacity && _buckets.TryRemove(key, out _);
                    _bucketCount -= bucket.IsDropped ? 1 : 0;
                }
            }
        }
    }

    /// <summary>The quotas of one metadata image. Never changed once it is published.</summary>
    private sealed record QuotaIndex(object? Source, Dictionary<(QuotaEntity, string), ClientQuota> Quotas);

    private sealed class Bucket(double burstSeconds)
    {
        private double _refilledAt;

        public Lock Gate { get; } = new();

        public bool IsDropped { get; set; }

        public double Rate { get; set; }

        public double Capacity => Rate * burstSeconds;

        public double Tokens { get; set; } = double.PositiveInfinity;

        public TimeSpan Delay => TimeSpan.FromSeconds(Math.Clamp(-Tokens / Rate, 0, MaxThrottleSeconds));

        // Threads read the clock before they get the lock, so the time can be an earlier one.
        public void Refill(double now)
        {
            Tokens = Math.Min(Tokens + (Math.Max(0, now - _refilledAt) * Rate), Capacity);
            _refilledAt = Math.Max(_refilledAt, now);
        }
    }
}
