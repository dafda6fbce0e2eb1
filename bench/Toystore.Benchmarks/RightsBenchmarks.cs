using BenchmarkDotNet.Attributes;
using Toystore.Commands;
using Toystore.Core.Access;

namespace Toystore.Benchmarks;

/// <summary>What the check of a request costs for a user with one prefix.</summary>
[MemoryDiagnoser]
public class RightsBenchmarks
{
    private readonly Permit _permit = Permit.Of(new User("shop", 1).With(["+@write", "~shop:*"], isStored: false), static _ => null);
    private readonly Right _set = Rights.Of("set");
    private readonly Words _request = Words.Of("set", "shop:cart:000000000001", "value");

    [Benchmark]
    public bool Set() => _permit.Judge(_set, _request, KeyPlaces.Of(1, 1, 1, 3)).IsThere;
}
