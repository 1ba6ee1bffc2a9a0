find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(fmt REQUIRED)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)

kadenza_library(kadenza_services_accounts COLD
  SOURCES account_book.cpp account_keys.cpp accounts_file.cpp app_passwords.cpp backoff.cpp file_book.cpp invitation_file.cpp
    local_accounts.cpp names.cpp password.cpp password_accounts.cpp session_journal.cpp sessions.cpp signed_token.cpp user_manager.cpp
  LINK kadenza_core Boost::json fmt::fmt PkgConfig::SODIUM)
