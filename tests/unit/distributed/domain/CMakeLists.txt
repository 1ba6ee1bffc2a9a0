kadenza_test(domain_test
  SOURCES outside_services_test.cpp provider_test.cpp publishing_test.cpp records_test.cpp renewal_test.cpp
  LINK kadenza_distributed_domain)
